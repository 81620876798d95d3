// SPDX-License-Identifier: Apache-2.0
//
// Parses the modules named as arguments with the grammar of TLA+ from npm; prints where one has
// no tree.
const fs = require('node:fs');
const { Language, Parser } = require('web-tree-sitter');

function faults(node) {
  if (node.isError || node.isMissing) return [node];
  return node.hasError ? node.children.flatMap(faults) : [];
}

async function main(files) {
  await Parser.init();
  const grammar = require.resolve('@tlaplus/tree-sitter-tlaplus/tree-sitter-tlaplus.wasm');
  const parser = new Parser();
  parser.setLanguage(await Language.load(grammar));
  for (const file of files) {
    const tree = parser.parse(fs.readFileSync(file, 'utf8'));
    for (const { startPosition: at, text } of faults(tree.rootNode)) {
      console.log(`${file}:${at.row + 1}:${at.column + 1}: ${text.split('\n')[0]}`);
    }
  }
}

main(process.argv.slice(2)).catch((error) => {
  console.error(error);
  process.exitCode = 1;
});
