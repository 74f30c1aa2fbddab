/** Finds the declarations that two reports have in common. Their types need no comparison, which is the slow part. */
import { memoized, ts } from './compiler.mjs';

const declaredBy = (statement) => {
  if (ts.isVariableStatement(statement)) return statement.declarationList.declarations;
  const bindings = statement.importClause?.namedBindings;
  return bindings?.elements ?? [bindings ?? statement].filter(({ name }) => name !== undefined);
};

/** By top-level name: its declarations, their text, and every name that they may refer to. */
const declarationsIn = memoized((file) => {
  const byName = new Map();
  for (const statement of file.statements) {
    for (const declaration of declaredBy(statement)) {
      const entry = byName.get(declaration.name.text) ?? { nodes: [], text: '', mentions: new Set() };
      const visit = (node) => {
        if (!ts.isIdentifier(node)) ts.forEachChild(node, visit);
        else if (node.parent.name !== node || ts.isExportSpecifier(node.parent)) entry.mentions.add(node.text);
      };
      visit(declaration);
      entry.nodes.push(declaration);
      entry.text += statement.getText(file);
      byName.set(declaration.name.text, entry);
    }
  }
  return byName;
});

/**
 * The declaration nodes of both files that have the same text in each, as has all that they mention, however
 * indirectly.
 */
export const unchangedBetween = (oldFile, newFile) => {
  const [old, now] = [declarationsIn(oldFile), declarationsIn(newFile)];
  const changed = new Set([...old.keys(), ...now.keys()].filter((name) => old.get(name)?.text !== now.get(name)?.text));
  for (let known = 0; known < changed.size;) {
    known = changed.size;
    for (const [name, { mentions }] of old) if ([...mentions].some((other) => changed.has(other))) changed.add(name);
  }
  return new Set([...old, ...now].flatMap(([name, { nodes }]) => (changed.has(name) ? [] : nodes)));
};
