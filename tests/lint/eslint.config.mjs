// For the page of the harness, jepsen/report. The linter and the type checker are those of the dashboard.
import { createRequire } from "node:module";

const js = createRequire(new URL("../../web/", import.meta.url))("@eslint/js");

export default [
    js.configs.recommended,
    {
        rules: {
            eqeqeq: "error",
            indent: ["error", 4],
            "max-depth": ["error", 3],
            "max-len": ["error", 120],
            "max-lines-per-function": ["error", 40],
            "max-params": ["error", 5],
            "no-shadow": "error",
            "no-undef": "off", // The type checker finds these, and knows the browser's names.
            "no-var": "error",
            "prefer-const": "error",
            quotes: ["error", "double"],
            semi: "error",
        },
    },
];
