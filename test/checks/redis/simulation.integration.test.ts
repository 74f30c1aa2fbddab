/** The stores' default runs include the Redis gateway and the checks of whole replies, in both tiers. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { TableModel } from '../../../src/checks/key-value/model.js';
import { OutcomeLedger } from '../../../src/checks/key-value/outcome-ledger.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { withoutLiveness } from '../../../src/checks/simulator/self-tests/optional-checks.js';
import { type RunOptions, type RunResult, simulate } from '../../../src/checks/simulator/simulator.js';
import { GatewaySessions } from '../../../src/client/gateway-sessions.js';
import { loadSystem } from '../../../src/cluster/registry/systems.js';
import { campaignOnly, sized } from '../../campaign-size.js';
import type { AnySystem } from '../../upgrade/behavior.js';

afterEach(() => void vi.restoreAllMocks());

const redisSeed = 5;

describe.each([
  ['raft', 'light'],
  ...campaignOnly(['ironkv', 'full'], ['raft', 'full'], ['ironkv', 'light'], ['ironrsm', 'light'], ['ironrsm', 'full']),
] as const)('%s in %s runs', (name, tier) => {
  const run = async (seed: number, options: Partial<RunOptions> = {}): Promise<RunResult> => {
    const system = await ((await loadSystem(name)) as AnySystem).simulated();
    return simulate(options.faults ? system : withoutLiveness(system), {
      seed,
      tier,
      steps: 150,
      nodes: 3,
      faults: [],
      drawChecks: true,
      ...options,
    });
  };
  const firstRule = async (first: number): Promise<string | undefined> => {
    for (let seed = first; seed < 70; seed += 7) {
      const { found } = await run(seed);
      if (found !== undefined) return found.rule;
    }
    return undefined;
  };

  test('passes with Redis clients, and two such runs at once have the same result', async () => {
    let compared = 0;
    for (let i = 0; i < sized(1, 10) || (compared === 0 && i < 10); i++) {
      const once = () => run(redisSeed + 7 * i, { faults: faultNames, steps: sized(250, 800) });
      const [first, second] = await Promise.all([once(), once()]);
      expect(first.found).toBeUndefined();
      expect([second.traceHash, second.reached]).toEqual([first.traceHash, first.reached]);
      compared += first.completed?.redis ?? 0;
    }
    expect(compared).toBeGreaterThan(0);
  });

  test('reports a gateway that sends each request twice', async () => {
    const { session } = GatewaySessions.prototype;
    vi.spyOn(GatewaySessions.prototype, 'session').mockImplementation(function (this: unknown) {
      const { request, close } = session.call(this);
      return { close, request: (asked, settled) => request(asked, () => request(asked, settled)) };
    });
    expect(await firstRule(redisSeed)).toContain('the Redis model');
  });

  test('reports a reply that differs from the key-value model', async () => {
    vi.spyOn(TableModel.prototype, 'execute').mockReturnValue({ tag: 'length', length: 99 });
    expect(await firstRule(3)).toContain('the key-value model');
  });

  test('reports an executed request with the outcome "not executed"', async () => {
    const { asked } = OutcomeLedger.prototype;
    vi.spyOn(OutcomeLedger.prototype, 'asked').mockImplementation(function (this: OutcomeLedger, ...request) {
      asked.apply(this, request)();
      return () => undefined;
    });
    expect(await firstRule(3)).toContain('"not executed"');
  });
});
