// The settings of ESLint. The patterns are relative to the root of the checkout, where lint.sh runs it.
import js from '@eslint/js';
import globals from 'globals';

export default [
    js.configs.recommended,
    { files: ['src/main/resources/**'], languageOptions: { globals: globals.browser } },
    { files: ['scripts/**'], languageOptions: { globals: globals.node } },
    // The browser tests run in Node.js, and send some of their functions to the page.
    { files: ['src/test/browser/**'], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
