/** What a machine may change in built code, one place at a time, and which of it a seed draws. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { join, relative } from 'node:path';
import ts from 'typescript';

/**
 * @typedef {object} Mutant
 * @property {string} file path below the built package
 * @property {string} code digest of that file: places in another text are others
 * @property {number} start where `old` begins, in UTF-16 units
 * @property {number} end where it ends
 * @property {number} runs where the changed expression begins: a run that does not come here sees no change
 * @property {string} old
 * @property {string} instead
 * @property {string} place file and line of the source, for people
 */

/** What is mutated: what a system states of its nodes and its service, and how its hosts do it. */
const parts = ['protocol', 'host', 'spec'];

const { SyntaxKind: K } = ts;
/** Operators, and what stands in their place. */
const swaps = new Map([
  [K.LessThanToken, '<='],
  [K.LessThanEqualsToken, '<'],
  [K.GreaterThanToken, '>='],
  [K.GreaterThanEqualsToken, '>'],
  [K.EqualsEqualsEqualsToken, '!=='],
  [K.ExclamationEqualsEqualsToken, '==='],
  [K.PlusToken, '-'],
  [K.MinusToken, '+'],
  [K.AmpersandAmpersandToken, '||'],
  [K.BarBarToken, '&&'],
]);

/** What may be written instead of `node`: the part that is replaced, and the new text. */
const changesOf = (node, text) => {
  if (ts.isBinaryExpression(node) && swaps.has(node.operatorToken.kind))
    return [[node.operatorToken, swaps.get(node.operatorToken.kind)]];
  if (ts.isPrefixUnaryExpression(node) && node.operator === K.ExclamationToken) return [[node, text(node.operand)]];
  if (ts.isNumericLiteral(node)) return [[node, String(Number(node.text) + 1)]];
  if (ts.isConditionalExpression(node)) return ['true', 'false'].map((instead) => [node.condition, instead]);
  if (ts.isIfStatement(node)) return ['true', 'false'].map((instead) => [node.expression, instead]);
  if (ts.isExpressionStatement(node) && ts.isCallExpression(node.expression)) return [[node, ';']];
  if (ts.isPropertyAccessExpression(node) && text(node) === 'Math.max') return [[node, 'Math.min']];
  if (ts.isPropertyAccessExpression(node) && text(node) === 'Math.min') return [[node, 'Math.max']];
  return [];
};

/** What only makes the words of an error, or the evidence of a violation: nothing is claimed of it. */
const isWords = (node, text) =>
  ts.isThrowStatement(node) || (ts.isCallExpression(node) && text(node.expression) === 'violated');

/** Every mutant of a built file. */
const mutantsOf = (dist, path) => {
  const code = readFileSync(path, 'utf8');
  const source = ts.createSourceFile(path, code, ts.ScriptTarget.Latest, true);
  const map = new SourceMap(JSON.parse(readFileSync(`${path}.map`, 'utf8')));
  const file = relative(dist, path);
  const digest = createHash('sha256').update(code).digest('hex').slice(0, 12);
  const text = (node) => node.getText(source);
  const mutants = [];
  const visit = (node) => {
    if (isWords(node, text)) return;
    for (const [part, instead] of changesOf(node, text)) {
      const [start, end] = [part.getStart(source), part.getEnd()];
      const { line, character } = source.getLineAndCharacterOfPosition(start);
      const place = `${file.replace(/js$/, 'ts')}:${(map.findEntry(line, character).originalLine ?? line) + 1}`;
      const old = code.slice(start, end);
      mutants.push({ file, code: digest, start, end, runs: node.getStart(source), old, instead, place });
    }
    ts.forEachChild(node, visit);
  };
  visit(source);
  return mutants;
};

const filesIn = (path) =>
  statSync(path).isDirectory() ? readdirSync(path).flatMap((name) => filesIn(join(path, name))) : [path];

const builtFilesIn = (path) => filesIn(path).filter((file) => file.endsWith('.js'));

const layerFilesIn = (folder) =>
  readdirSync(folder)
    .filter((name) => parts.includes(name.replace(/\.js$/, '')))
    .flatMap((name) => builtFilesIn(join(folder, name)))
    .sort();

/** Every mutant of a system in the order of its files, followed by those of the replication library if it uses that. */
export const allMutants = (dist, system) => {
  const folder = join(dist, 'systems', system);
  const replicates = builtFilesIn(folder).some((file) => /'[./]*src\/replication\//.test(readFileSync(file, 'utf8')));
  const folders = replicates ? [folder, join(dist, 'src/replication')] : [folder];
  return folders.flatMap(layerFilesIn).flatMap((path) => mutantsOf(dist, path));
};

/** Draws `count` of them; the same for the same seed. */
export const drawn = (mutants, count, seed) => {
  let state = seed * 2_654_435_761 + 1;
  const random = () => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) / 2 ** 32;
  };
  return mutants
    .map((mutant) => ({ mutant, place: random() }))
    .sort((a, b) => a.place - b.place)
    .slice(0, count)
    .map(({ mutant }) => mutant);
};

/** A mutant's name in a journal. */
export const nameOf = ({ file, code, start, end, instead }) => `${file} ${code} ${start} ${end} ${instead}`;
