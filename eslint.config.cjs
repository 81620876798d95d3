// SPDX-License-Identifier: Apache-2.0
//
// ESLint's rules for `./dev lint`, which installs the packages under build/node_lint.
const { configs } = require('@eslint/js');

const markup = ['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'setHTMLUnsafe'].map(
  (property) => ({ property, message: 'Use elements.js, so that text stays text.' }));

module.exports = [
  configs.recommended,
  {
    rules: {
      'eqeqeq': 'error',
      'max-len': ['error', { code: 100 }],
      'max-lines-per-function': ['error', { max: 70 }],
      'no-restricted-properties': ['error', ...markup],
      'no-shadow': 'error',
      'no-undef': 'off', // tsc checks names against the declarations of the browser and of Node.js.
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
];
