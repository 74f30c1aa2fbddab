/** Finds reads of `object[key]` whose key is the variable of a `for...in` loop. */
import ts from 'typescript';

export const loopReadsIn = (text: string): ts.ElementAccessExpression[] => {
  const found: ts.ElementAccessExpression[] = [];
  const visit = (node: ts.Node, keys: readonly string[]): void => {
    if (ts.isElementAccessExpression(node)) {
      const { argumentExpression: argument, parent } = node;
      const key = ts.isAsExpression(argument) ? argument.expression : argument;
      const isWrite =
        ts.isBinaryExpression(parent) &&
        parent.left === node &&
        parent.operatorToken.kind === ts.SyntaxKind.EqualsToken;
      if (!isWrite && keys.includes(key.getText())) found.push(node);
    }
    const inner = ts.isForInStatement(node) ? [...keys, node.initializer.getText().split(' ').at(-1)] : keys;
    ts.forEachChild(node, (child) => visit(child, inner));
  };
  visit(ts.createSourceFile('source.ts', text, ts.ScriptTarget.Latest, true), []);
  return found;
};
