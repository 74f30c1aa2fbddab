/** The report of a stall. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { executionLines } from '../../../src/cli/output/traces/execution-lines.js';
import { E } from '../../../src/index.js';
import { evidenceLines } from '../../../src/system/monitoring/violation-words.js';
import { greeter } from '../../checks/episodes/timed-systems.js';
import { registerWith } from '../../checks/sample-services.js';
import { must } from '../../upgrade/fixtures.js';

it('a stall shows the steps that caused it, although only timers and retries follow them', async () => {
  const system = registerWith((state) => state, {
    onInput: (_state, _input, _request, { setTimeout }) => {
      setTimeout(500);
      return 'stuck';
    },
    onTimeout: (state, { setTimeout, random }) => {
      setTimeout(random(500, 600));
      return state;
    },
  });
  const counterexamples = await system.counterexamples();
  const run = { seed: 1, steps: 10, faults: [], nodes: undefined, clients: 1 };
  const made = await counterexamples.make(run, { plant: undefined, shrink: undefined });
  if (E.isLeft(made)) throw new Error(made.left);
  const shown = await counterexamples.show(made.right.counterexample);
  if (E.isLeft(shown)) throw new Error(shown.left);
  const [changes, end] = executionLines(shown.right).join('\n').split('\ntrace (');
  expect(changes).toContain('state = "stuck"');
  expect(changes).not.toMatch(/ms: timeout\n/);
  expect(end).not.toContain('stuck');
});

it('a stall marks the heal once, before the first step that follows it', async () => {
  const text = readFileSync(new URL('../../upgrade/earlier/counterexample-6/stall.json', import.meta.url), 'utf8');
  const file = must(readCounterexample(JSON.parse(text)));
  const after = file.run.healed?.after ?? Number.NaN;
  const lines = executionLines(must(await (await greeter().counterexamples()).show(file)));
  const marks = lines.flatMap((line, i) => (line.includes('the faults heal') ? [line, lines[i + 1]] : []));
  expect(marks).toEqual([expect.stringContaining(`after step ${after};`), expect.stringContaining(` ${after + 1}. `)]);
});

it('each missed goal has its own line', () => {
  const violation = { code: 'NO_PROGRESS', rule: 'progress', evidence: { waitingFor: ['a', 'b'], steps: 3 } } as const;
  expect(evidenceLines(violation)).toEqual(['  waitingFor: a', '  waitingFor: b', '  steps: 3']);
});
