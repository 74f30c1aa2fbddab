import { describe, expect, it } from 'vitest';
import { faultNames, onSpec } from '../../src/index.js';
import { wormlog } from '../../systems/wormlog/index.js';
import { logCluster } from '../../systems/wormlog/invariants.js';
import { logLayer } from '../../systems/wormlog/layer.js';
import type { Outcome, Request } from '../../systems/wormlog/shared.js';
import { afterStep, type Log, rules, sharedLog } from '../../systems/wormlog/spec.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { explored, goodRuns } from '../transformers/runs.js';

describe('WormLog', () => {
  // In CI, test/contract/refinement-others.system.test.ts makes such runs.
  it.each(campaignOnly('paxos', 'chain'))('is a shared log on %s under all faults', async (registers) => {
    const options = { steps: 150, drawChecks: true, systemOptions: { registers } };
    const reached = await goodRuns(await wormlog.simulated(), 300, faultNames, options);
    expect(reached['reply: at']).toBeGreaterThan(0);
  });

  it('is a shared log on the spec of the registers under all faults', async () => {
    const reached = await goodRuns(await onSpec(logLayer).simulated(), sized(3, 100), faultNames, { drawChecks: true });
    expect(reached['reply: at']).toBeGreaterThan(0);
  });

  it.each(['log-holes', ...campaignOnly('wormlog', 'log-tail', 'log-trim')])(
    'has no violation in the model %s',
    async (model) => {
      const { complete, found, reached } = await explored(wormlog, model, [1]);
      expect({ complete, found }).toEqual({ complete: true, found: [] });
      expect(reached['every request is answered']).toBeGreaterThan(0);
    },
  );
});

describe('the spec of the shared log', () => {
  const value = Uint8Array.of(1);
  const append = (position: number): [Request, Outcome] => [
    { op: 'append', value },
    { is: 'at', position },
  ];
  const read = (position: number, outcome: Outcome): [Request, Outcome] => [{ op: 'read', position }, outcome];

  it.each<[string, [Request, Outcome][]]>([
    [rules.once, [append(1), read(0, { is: 'entry', value })]],
    [rules.stable, [append(0), read(0, { is: 'hole' })]],
    [rules.stable, [append(0), read(0, { is: 'empty' })]],
    [rules.order, [append(1), append(0)]],
    [rules.order, [append(1), [{ op: 'tail' }, { is: 'at', position: 1 }]]],
    [rules.trim, [append(0), read(0, { is: 'trimmed' })]],
  ])('demands that %s', (rule, history) => {
    const steps = history.flatMap(([request, outcome]) => [
      { key: 'k', request },
      { key: 'k', outcome },
    ]);
    const end = steps.reduce<Log | string>((log, step) => afterStep(log as Log, step), sharedLog.init);
    expect(end).toBe(rule);
    const cluster = { history: { log: sharedLog.init, broken: { rule, step: '' } } } as never;
    const failing = logCluster().invariants.filter(({ check }) => check(cluster)._tag === 'Left');
    expect(failing.map(({ name }) => name)).toEqual([rule]);
  });
});
