import js from "@eslint/js";
import typescript from "typescript-eslint";

export default [
    { ignores: ["dist"] },
    js.configs.recommended,
    ...typescript.configs.recommended,
    {
        rules: {
            eqeqeq: "error",
            "max-depth": ["error", 3],
            "max-len": ["error", 120],
            "max-lines-per-function": ["error", 65],
            "max-params": ["error", 5],
            "no-shadow": "error",
        },
    },
    { files: ["*.js", "test/*.js"], rules: { "no-undef": "off" } },
];
