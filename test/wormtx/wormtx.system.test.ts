import { describe, expect, it } from 'vitest';
import { codecOf, defaultsIn, E, endPoint, faultNames, onSpec, PersistentMap } from '../../src/index.js';
import { Random } from '../../src/platform/random.js';
import { SentPackets } from '../../src/protocol/sent-packets.js';
import { draw } from '../../systems/wormtx/checks/simulation.js';
import { wormtx } from '../../systems/wormtx/index.js';
import { txCluster } from '../../systems/wormtx/invariants.js';
import { type Node, txProtocol } from '../../systems/wormtx/protocol.js';
import { parameterTable, type Tx, txSchema } from '../../systems/wormtx/shared.js';
import { txLayer } from '../../systems/wormtx/system.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { explored, goodRuns } from '../transformers/runs.js';

describe('WormTX', () => {
  // In CI, test/contract/refinement-others.system.test.ts makes such runs.
  it.each(campaignOnly('paxos', 'chain'))('commits atomically on %s under all faults', async (registers) => {
    const options = { steps: 150, drawChecks: true, systemOptions: { registers } };
    const reached = await goodRuns(await wormtx.simulated(), 300, faultNames, options);
    expect(reached.returned).toBeGreaterThan(0);
  });

  it('commits atomically on the spec of the registers under all faults', async () => {
    const reached = await goodRuns(await onSpec(txLayer).simulated(), sized(3, 100), faultNames, { drawChecks: true });
    expect(reached.returned).toBeGreaterThan(0);
  });

  const models = campaignOnly('wormtx', 'commit-a', 'commit-b', 'commit-c', 'commit-d', 'commit-f');
  it.each(['commit-trim', ...models])('has no violation in the model %s', async (model) => {
    const managers = model === 'commit-trim' ? 1 : 2;
    const { complete, found, reached } = await explored(wormtx, model, [managers]);
    expect({ complete, found }).toEqual({ complete: true, found: [] });
    for (const outcome of managers === 1 ? ['commit'] : ['commit', 'abort'])
      expect(reached[outcome]).toBeGreaterThan(0);
  });

  it('refuses a variant with a coordinator if no node has that role', () => {
    const nodes = [{ id: 'a', address: endPoint('10.0.0.1:7000'), roles: ['manager', 'server'] }];
    expect(wormtx.parts.constants({ nodes, application: undefined, parameters: { variant: 0 } })).toEqual(
      E.left([expect.stringContaining('variant A needs a node with the role "coordinator"')]),
    );
  });
});

describe('the checks of WormTX', () => {
  const manager = [endPoint('10.0.0.1:7000'), endPoint('10.0.0.2:7000')] as const;
  const constants = { nodes: manager, roles: { manager, coordinator: [] }, parameters: defaultsIn(parameterTable) };
  const { invariants, refinement } = txCluster(constants);
  const sent = new SentPackets(codecOf(txSchema).encode);
  const deciding = (commit: boolean): Partial<Node> => {
    const t: Tx = { changes: [], vote: 'yes', known: [], commit, client: null, dueMs: 0 };
    return { txs: PersistentMap.of([[0, t]]) };
  };
  const committed = { ...refinement.service.init, decided: PersistentMap.of([[0, { changes: [] }]]) };

  it.each<[string, Partial<Node>]>([
    ['no two managers decide differently', deciding(false)],
    ['a commit needs a yes from every manager', deciding(true)],
    ['an unlocked account has the balance of the spec', { balances: PersistentMap.of([['a', 1]]) }],
    ['a transaction is forgotten only after every manager has decided it', { floor: 1 }],
  ])('demand that %s', (name, wrong) => {
    const hosts = new Map(manager.map((me, i) => [me, { ...txProtocol.init(constants, me), ...(i === 0 && wrong) }]));
    const failing = invariants.filter(({ check }) => E.isLeft(check({ hosts, sent, history: { bank: committed } })));
    expect(failing.map((invariant) => invariant.name)).toEqual([name]);
  });

  it.each([
    ['down', 1, true],
    ['down', 2, false],
    ['up', 1, false],
  ])('with the first manager %s and %i segments, accept an undecided second segment: %s', (first, allocated, is) => {
    const drawn = draw(new Random(1), { nodes: 2, clients: 0 } as never);
    const low = drawn.constants.parameters.segmentLength;
    const stateOf = (me) => ({ ...txProtocol.init(drawn.constants, me), allocated, lows: [low, low], top: low + 1 });
    expect(drawn.progress({ running: manager.slice(first === 'up' ? 0 : 1), stateOf }).reached()).toBe(is);
  });

  it('report a wrong outcome, and a commit that no client asked for', () => {
    const message = { tag: 'outcome', tx: 0, changes: [], is: 'aborted' } as const;
    const told = refinement.service.justifies(committed, { source: manager[0], target: manager[1], message }, sent);
    for (const check of [told, refinement.service.asked({ tx: 0, changes: [] }, sent)])
      expect(check).toMatchObject({ left: { code: 'WRONG_OUTCOME' } });
  });
});
