/**
 * Whenever an algorithm and an edit of it are called the same, they have the same state graph and the same fairness.
 * With `TLA_TOOLS` set to the class path of the TLA+ tools, the standard translator writes the unedited text.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { meanTheSame } from '../../../src/tla/meaning/comparison.js';
import { behaviorOf } from '../../../src/tla/model/behavior.js';
import { formulasOf } from '../../../src/tla/model/formulas.js';
import { loadSpec, type Spec } from '../../../src/tla/model/spec.js';
import { Source, TlaError } from '../../../src/tla/syntax/source.js';
import { show } from '../../../src/tla/values/show.js';
import { sized } from '../../campaign-size.js';
import { directoryWith } from '../specs.js';
import { algorithmOf, configText } from './algorithms.js';
import { Choices, firstSeed } from './choices.js';

const statesMax = 60;

const edits: readonly (readonly [RegExp, string])[] = [
  [/\b0\b/g, '1'],
  [/\b1\b/g, '0'],
  [/\bx\b/g, 'y'],
  [/\by\b/g, 'x'],
  [/\bself\b/g, '1'],
  [/ (=|<=|>=) /g, ' # '],
  [/fair\+? /g, ''],
  [/fair process/g, 'fair+ process'],
  [/^process/gm, 'fair process'],
  [/(L\d+:)[+-]? /g, '$1- '],
  [/(L\d+:)[+-]? /g, '$1+ '],
  [/L\d+:[+-]? /g, ''],
  [/options \(label[^)]*/g, 'options (label, wf'],
  [/options \(label/g, '$&, noDoneDisjunct'],
  [/([^;{}\n:]+:= [^;{}\n]+);\n([^;{}\n]+)(?=;| })/g, '$2;\n$1'],
  [/await|assert/g, 'print'],
  [/assert/g, 'await'],
  [/;\n(?=L|[a-z]+ :=)/g, '; assert x = 0;\n'],
  [/;\n(?=L|[a-z]+ :=)/g, '; await FALSE;\n'],
  [/;\n(?=L|[a-z]+ :=)/g, '; with (unused \\in {f[x + 1]}) { skip };\n'],
  [/ \|\| /g, '; '],
  // The rest seldom changes the meaning.
  [/;\n(?=L|[a-z]+ :=)/g, '; skip;\n'],
  [/;\n(?=L|[a-z]+ :=)/g, '; await TRUE;\n'],
  [/\b([xy]) := (\w+)(?=;| })/g, 'with (copy = $2) { $1 := copy }'],
  [/Flip\((\w+)\)(?=;)/g, '$1 := 1 - $1'],
  [/\bSum\b(?! ==)/g, '(Sum)'],
];

/** Applies one edit at one place of the algorithm. */
const edited = (text: string, random: Choices): string => {
  const end = text.indexOf('\\* BEGIN TRANSLATION');
  const places = edits.map(([pattern]) => [...text.slice(0, end).matchAll(pattern)]);
  const index = random.pick([...places.keys()].filter((i) => places[i].length > 0));
  const [pattern, replacement] = edits[index];
  const here = Object.assign(new RegExp(pattern.source, 'my'), { lastIndex: random.pick(places[index]).index });
  return text.replace(here, replacement);
};

const unlessIllegal = (load: () => Spec): Spec | undefined => {
  try {
    return load();
  } catch (error) {
    if (error instanceof TlaError) return undefined;
    throw error;
  }
};

const translated = (text: string) =>
  unlessIllegal(() => loadSpec(new Source('M.tla', text), { configText, refreshes: true }));

const originalOf = (text: string): Spec | undefined => {
  const classPath = process.env.TLA_TOOLS;
  if (classPath === undefined) return translated(text);
  const path = join(directoryWith({ 'M.tla': text }), 'M.tla');
  const { status } = spawnSync('java', ['-cp', classPath, 'pcal.trans', '-nocfg', '-lineWidth', '400', path]);
  return status === 0 ? unlessIllegal(() => loadSpec(path, { configText })) : undefined;
};

const orFailure = (evaluate: () => unknown): unknown => {
  try {
    return evaluate();
  } catch (error) {
    if (error instanceof TlaError) return 'fails';
    throw error;
  }
};

/** The first states in breadth-first order. Each has its successors, and what each fairness condition says of them. */
const graphOf = (spec: Spec): unknown[] => {
  const { compiler, modules } = spec;
  const { init, next, liveness } = behaviorOf(spec);
  const keyOf = (state) => String(modules.variables.map(({ name, slot }) => `${name}=${show(state[slot])}`).sort());
  const statesOf = (generate, from) => {
    const found = new Map();
    generate(from, (state) => !found.set(keyOf(state), [...state]));
    return [...found].sort(([a], [b]) => (a < b ? -1 : 1));
  };
  const fairness = liveness.map(({ kind, args }) => [kind, ...args.map((arg) => compiler.predicate(arg))]);
  const step = compiler.generator(next, false, 'Next');
  const queue = new Map(statesOf(compiler.generator(init, true, 'Init'), []));
  const graph: unknown[] = [[...queue.keys()]];
  for (const [key, state] of queue) {
    if (graph.length > statesMax) break;
    const edges = () => {
      // Only the standard translator leaves out `Terminating` if a process loops forever.
      const successors = statesOf(step, state).filter(([to]) => to !== key || !/pc=[^=]*"Done"/.test(key));
      for (const [to, successor] of successors) if (!queue.has(to)) queue.set(to, successor);
      return successors.map(([to, after]) => [to, fairness.map(([, , isTaken]) => isTaken(state, after))]);
    };
    graph.push([key, orFailure(edges), fairness.map(([kind, isEnabled]) => [kind, orFailure(() => isEnabled(state))])]);
  }
  return graph;
};

it('calls an edited algorithm the same only if its state graph and its fairness are the same', () => {
  const tally = { originals: 0, unedited: 0, same: 0, different: 0 };
  for (let seed = firstSeed; seed < firstSeed + sized(40, 600); seed++) {
    const text = algorithmOf(seed);
    const [original, fresh] = [originalOf(text), translated(text)];
    if (original === undefined || fresh === undefined) continue;
    tally.originals++;
    if (meanTheSame(formulasOf, original, fresh)) tally.unedited++;
    const random = new Choices(seed);
    let graph: unknown;
    for (let round = 0; round < 8; round++) {
      const edit = edited(text, random);
      const spec = translated(edit);
      if (spec === undefined) continue;
      const isSame = meanTheSame(formulasOf, original, spec);
      tally[isSame ? 'same' : 'different']++;
      if (!isSame) continue;
      graph ??= graphOf(original);
      expect(graphOf(spec), `seed ${seed}\n${text}\n${edit}`).toEqual(graph);
    }
  }
  expect(tally.unedited).toBeGreaterThan(0.7 * tally.originals);
  expect(Math.min(tally.same, tally.different)).toBeGreaterThan(tally.originals);
});
