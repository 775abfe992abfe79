// SPDX-License-Identifier: Apache-2.0
import js from "@eslint/js";
import globals from "globals";

const markupSinks = ["innerHTML", "outerHTML", "insertAdjacentHTML", "srcdoc", "setHTMLUnsafe"];

export default [
  js.configs.recommended,
  { files: ["node/page/**"], languageOptions: { globals: { ...globals.browser, d3: "readonly", Chart: "readonly" } } },
  {
    files: ["tools/**", "tests/**"],
    languageOptions: { globals: globals["shared-node-browser"] },
    rules: { "no-redeclare": ["error", { builtinGlobals: false }], "no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_" }] },
  },
  { files: ["tools/js/src/platform/node*.js", "tools/js/board/{main,nodes,server}.js", "tools/bench/browser/run.js", "tests/**"],
    languageOptions: { globals: globals.nodeBuiltin } },
  { files: ["tools/js/board/{page,drawing}.js", "tools/bench/browser/page.js"], languageOptions: { globals: globals.browser } },
  {
    rules: {
      eqeqeq: "error",
      "no-eval": "error",
      "no-shadow": "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-properties": ["error",
        ...markupSinks.map((property) => ({ property, message: "Users' text must stay text: use dom.js." }))],
    },
  },
];
