/** The report of a stall. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { type Counterexample, readCounterexample } from '../../../src/checks/counterexamples/counterexample.js';
import { counterexampleOf } from '../../../src/checks/episodes/finding.js';
import { searchEpisodes } from '../../../src/checks/episodes/search.js';
import { traceOf } from '../../../src/cli/commands/simulate/violation-report.js';
import { executionLines } from '../../../src/cli/output/traces/execution-lines.js';
import { E } from '../../../src/index.js';
import { evidenceLines } from '../../../src/tools/status/violation-words.js';
import { copier } from '../../checks/episodes/copier.js';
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

describe('a stall with a waiting request', () => {
  const system = copier('confirms only once');
  const fromEpisodes = async (): Promise<Counterexample> => {
    const { finding } = searchEpisodes(await system.simulated(), {
      seed: 1,
      goesOn: ({ behaviors }) => behaviors < 500,
    });
    if (finding === undefined) throw new Error('nothing was found');
    return counterexampleOf(finding, system.parts.plain, { stepsMax: 2000, msMax: 1, nowMs: () => 0 }).counterexample;
  };
  const fromSimulator = async (): Promise<Counterexample> => {
    const run = { seed: 1, steps: 1000, faults: ['loss'], strengths: { loss: 1 }, nodes: undefined } as const;
    return must(await (await system.counterexamples()).make(run, { plant: undefined, shrink: undefined }))
      .counterexample;
  };

  it.each([
    ['the episode search', fromEpisodes],
    ['the simulator', fromSimulator],
  ])('from %s is short, and follows that request to its lost packet', async (_, find) => {
    const { trace } = traceOf(must(await (await system.counterexamples()).show(await find())));
    expect(trace.length).toBeLessThan(80);
    expect(trace[0]).toMatch(/^the last steps that concerned the request of c\d:$/);
    expect(trace.join('\n')).toMatch(
      /: input\n +receives input .*state\.waiting.*\(lost: confirm to n1\).*faults heal/s,
    );
  });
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
