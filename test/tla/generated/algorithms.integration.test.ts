/**
 * Our translation of a generated PlusCal algorithm has the names, the number of states and the verdicts of the standard
 * translator's. Those answers are recorded, because the translator needs Java. After a change to the generator, record
 * them again: run this file with `TLA_TOOLS` set to the class path of the TLA+ tools.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { PreparedSpec } from '../../../src/tla/model/check.js';
import { TlaError } from '../../../src/tla/syntax/source.js';
import { sized } from '../../campaign-size.js';
import { directoryWith } from '../specs.js';
import { algorithmOf, configText } from './algorithms.js';

const answersFile = new URL('standard-answers.json', import.meta.url);
const seedsMax = 120;

const fileOf = (seed: number): string => join(directoryWith({ 'M.tla': algorithmOf(seed) }), 'M.tla');

/** Returns `undefined` for a large model. With `among`, it lists only the names that this answer has. */
const answerFor = async (
  path: string,
  text: { stored: true } | { refreshes: true },
  among?: string,
): Promise<string | undefined> => {
  const prepared = new PreparedSpec(path, { configText, ...text });
  const { distinct, found, stopped } = await prepared.explore({ all: true, statesMax: 400 });
  if (stopped === 'states') return undefined;
  // The steps that were found before an assertion failed depend on the order of the actions.
  if (found.some(({ code }) => code === 'ASSERTION')) return 'an assertion fails';
  const localsAndLabels = [...prepared.spec.modules.scope.names.keys()]
    .filter((name) => /^(L\d|[av]($|_))/.test(name))
    .filter((name) => among?.split(' ').includes(name) ?? true);
  const violated = found.map(({ code, rule }) => (code === 'TEMPORAL_PROPERTY' ? rule : code));
  return `${distinct} states; violates ${violated.sort().join(' ') || 'nothing'}; names ${localsAndLabels.sort().join(' ')}`;
};

const record = async (classPath: string): Promise<void> => {
  const answers: Record<number, string | undefined> = {};
  for (let seed = 1; seed <= seedsMax; seed++) {
    const path = fileOf(seed);
    if (spawnSync('java', ['-cp', classPath, 'pcal.trans', '-nocfg', '-lineWidth', '400', path]).status !== 0) continue;
    try {
      answers[seed] = await answerFor(path, { stored: true });
    } catch (error) {
      // The standard translator sometimes writes a module that is not legal TLA+.
      if (!(error instanceof TlaError)) throw error;
    }
  }
  writeFileSync(answersFile, `${JSON.stringify(answers, undefined, 2)}\n`);
};

it('translates generated algorithms as the standard translator does', async () => {
  if (process.env.TLA_TOOLS !== undefined) await record(process.env.TLA_TOOLS);
  const answers = Object.entries<string>(JSON.parse(readFileSync(answersFile, 'utf8')));
  expect(answers.length).toBeGreaterThan(seedsMax / 2);
  for (const [seed, answer] of answers.slice(0, sized(60, seedsMax))) {
    // We also define the actions of unreachable labels, and of a label that needs no pc.
    const ours = await answerFor(fileOf(Number(seed)), { refreshes: true }, answer).catch(String);
    expect.soft(ours, `seed ${seed}\n${algorithmOf(Number(seed))}`).toBe(answer);
  }
});
