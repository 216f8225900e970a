// Light or dark: as the system says, until the user chooses.
import { useState } from "preact/hooks";

const THEME = "regent.theme";

export function applyTheme(): void {
    document.documentElement.style.colorScheme = localStorage.getItem(THEME) ?? "";
}

function isDark(): boolean {
    const chosen = localStorage.getItem(THEME);
    return chosen === null ? matchMedia("(prefers-color-scheme: dark)").matches : chosen === "dark";
}

export function ThemeButton() {
    const [wasDark, setDark] = useState(isDark);
    const change = () => {
        localStorage.setItem(THEME, isDark() ? "light" : "dark");
        applyTheme();
        setDark(isDark());
    };
    return (
        <button class="quiet" onClick={change}>
            {wasDark ? "Light" : "Dark"}
            <span class="unseen"> theme</span>
        </button>
    );
}
