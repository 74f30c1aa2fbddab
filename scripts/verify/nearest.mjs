/**
 * Ranks the long tests by their distance from a change. Nearly every one reaches all of the source through the CLI, so
 * imports are followed only within test and bench.
 */
import { importsUnder } from '../campaign-share/files.mjs';

const isLong = (file) => /\.(system|integration|package)\.test\.ts$/.test(file);

/** The words of a path without its top directory, its extensions and plural endings. */
const wordsOf = (path) =>
  path
    .replace(/\..*/, '')
    .split(/[\\/-]/)
    .slice(1)
    .map((word) => word.replace(/s$/, ''));

/**
 * All long test files, nearest first, each with its score. A changed test comes first. Each changed file, and each word
 * of its path, divides one point among the tests that import it or share the word.
 */
export const rankedTests = (changed, imports = importsUnder('test', 'bench')) => {
  const tests = [...imports.keys()].filter(isLong).map((file) => {
    const reached = new Set([file]);
    for (const known of reached) for (const next of imports.get(known) ?? []) reached.add(next);
    return { file, reached, words: wordsOf(file), score: changed.includes(file) ? Number.MAX_VALUE : 0 };
  });
  const divide = (matches) => {
    const matching = tests.filter(matches);
    for (const test of matching) test.score += 1 / matching.length;
  };
  for (const file of changed) {
    divide(({ reached }) => reached.has(file));
    for (const word of wordsOf(file)) divide(({ words }) => words.includes(word));
  }
  return tests.map(({ file, score }) => ({ file, score })).sort((a, b) => b.score - a.score);
};
