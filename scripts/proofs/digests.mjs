/** Digests of what a proof's verdict depends on: the claims, the modules, the prover and the solver. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { minifySync } from 'rolldown/utils';
import { ModuleFiles, readSource } from '../../dist/src/tla/modules/files.js';
import { findAlgorithm } from '../../dist/src/tla/pluscal/syntax/find.js';
import { tokenize } from '../../dist/src/tla/syntax/lexer.js';

/** The built `src/tla`. */
export const tlaDirectory = fileURLToPath(new URL('../../dist/src/tla', import.meta.url));

/**
 * None of these can make a proof. The evaluator only confirms counterexamples, inference only proposes lemmas, and the
 * report and its cycles only word a verdict. These proofs use no cache.
 */
const cannotProve =
  /^(\.\.\/|compiler\/|runtime\/|model\/(?!behavior\.js)|prove\/(infer\/|(report|cache|strategy\/cycles)\.js))/;

const digestOf = (value) => createHash('sha256').update(JSON.stringify(value)).digest('hex');

/** The code in `prove`, and the code that it imports, without comments, types and layout. */
const proverCode = (directory, withPlusCal) => {
  const own = readdirSync(`${directory}/prove`, { recursive: true }).filter((name) => name.endsWith('.js'));
  const names = new Set(own.map((name) => `prove/${name.replaceAll('\\', '/')}`).sort());
  const code = [];
  for (const name of names) {
    if (cannotProve.test(name) || (!withPlusCal && name.startsWith('pluscal/'))) continue;
    const text = readFileSync(`${directory}/${name}`, 'utf8');
    const minified = minifySync(name, text, { module: true, compress: false, mangle: false });
    if (minified.errors.length > 0) throw new Error(`${directory}/${name} cannot be parsed. Run: npm run build`);
    code.push(minified.code);
    for (const [, path] of text.matchAll(/(?:from |import ?\(?)'(\.[^']+)'/g))
      names.add(posix.join(posix.dirname(name), path));
  }
  return code;
};

const solverVersion = () =>
  JSON.parse(readFileSync(new URL('../../node_modules/z3-solver/package.json', import.meta.url), 'utf8')).version;

/** Columns delimit the items of a list of conjuncts. Comments count only if one holds an algorithm. */
const meaningOf = (module) => {
  const { source } = module.name.span;
  if (findAlgorithm(module) !== undefined) return source.text;
  const { tokens } = tokenize({ source, start: module.name.span.start, end: source.text.length });
  return tokens.map(({ kind, text, column }) => [kind, text, column]);
};

/** The digests of a proof, which is an entry of a system's `proofs`. */
export const digestsOf = ({ path, libraries = [], ...proof }, directory = tlaDirectory) => {
  const { checkRun: _run, checkConstants: _constants, ...claims } = proof;
  const modules = [...new ModuleFiles(readSource(path), libraries).inReadingOrder()];
  const withPlusCal = modules.some((module) => findAlgorithm(module) !== undefined);
  return {
    claims: digestOf(Object.entries(claims).sort()),
    modules: digestOf(modules.map(meaningOf)),
    prover: digestOf([solverVersion(), proverCode(directory, withPlusCal)]),
  };
};
