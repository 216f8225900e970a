// The start of the dashboard.
import { render } from "preact";
import { App } from "./app";
import { applyTheme } from "./parts/theme";
import "./style.css";

applyTheme();
render(<App />, document.getElementById("app")!);
