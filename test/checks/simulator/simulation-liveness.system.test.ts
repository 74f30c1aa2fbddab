/** The liveness phase: what must happen once the faults have healed, and hosts that never get there. */

import { describe, expect, it } from 'vitest';
import { noProgress } from '../../../src/checks/simulator/checkers/progress.js';
import { faultNames } from '../../../src/checks/simulator/faults/faults.js';
import { type RunOptions, type RunResult, simulate } from '../../../src/checks/simulator/simulator.js';
import { SimulatedUsers } from '../../../src/checks/simulator/users/simulated-users.js';
import { Random } from '../../../src/platform/random.js';
import { RsmClientHistory } from '../../../src/replication/checks/simulation/history.js';
import { endPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { answersAndAgreement } from '../../../systems/ironrsm/checks/simulation/progress.js';
import { ironrsmSimulation } from '../../../systems/ironrsm/checks/simulation/simulation.js';
import { ironrsmProtocol } from '../../../systems/ironrsm/protocol/protocol.js';
import { parted, type RsmMessage } from '../../../systems/ironrsm/shared/messages.js';
import type { LockConfiguration } from '../../../systems/lock/configuration.js';
import { sized } from '../../campaign-size.js';
import { lockSimulation } from '../../lock/lock.js';

const options = (seed: number, more: Partial<RunOptions> = {}): RunOptions => ({
  seed,
  steps: 300,
  faults: faultNames,
  nodes: undefined,
  ...more,
});

/**
 * A lock whose nodes never send a grant again: in the host and, so that the host refinement stays silent, in the
 * protocol.
 */
const withoutRetransmission: typeof lockSimulation = {
  ...lockSimulation,
  draw: (random, drawOptions) => {
    const cluster = lockSimulation.draw(random, drawOptions);
    const parameters = { ...cluster.constants.parameters, resendMs: 1_000_000 };
    const constants: LockConfiguration = { ...cluster.constants, parameters };
    // The bound stays that of the lock as it should be.
    return { ...cluster, constants };
  },
};

describe('once the faults have healed', () => {
  it('each user sends one more request, even a user that was allowed none before', async () => {
    /** Users, their sessions, and the operations that these had answered, once or often, in whatever requests. */
    const answered = async (seed: number, requests: number, steps: number) => {
      const received: RsmMessage[] = [];
      let names = '';
      const watched: typeof ironrsmSimulation = {
        ...ironrsmSimulation,
        draw: (random, draw) => {
          const cluster = ironrsmSimulation.draw(random, draw);
          const clients = cluster.clients.map((client) => ({
            ...(client.bind !== undefined && { bind: client.bind }),
            start: (io: Parameters<typeof client.start>[0]) => {
              client.start(io);
              if (client instanceof SimulatedUsers) names += client;
            },
            receive: (packet: Parameters<typeof client.receive>[0]) => {
              if (client instanceof SimulatedUsers) received.push(packet.message);
              client.receive(packet);
            },
          }));
          return { ...cluster, clients };
        },
      };
      const { found } = await simulate(watched, options(seed, { steps, faults: [], nodes: 3, clients: 1, requests }));
      expect(found).toBeUndefined();
      const operations = new Map<string, number>();
      for (const m of received) {
        if (m.tag === 'reply') operations.set(`${m.session}.${m.seqno}`, parted(m.value).length);
        if (m.tag === 'answer' && m.value !== null)
          operations.set(`read ${m.reader}.${m.number}`, parted(m.value).length);
      }
      return {
        users: names.split('#').length - 1,
        sessions: names.split('without a reply').length - 1,
        operations: [...operations.values()].reduce((sum, n) => sum + n, 0),
      };
    };
    let all = 0;
    for (let seed = 1; seed <= sized(2, 5); seed++) {
      const { users, sessions, operations } = await answered(seed, 0, 200);
      expect(operations).toBe(users);
      expect((await answered(seed, 0, 0)).operations).toBe(users);
      // Some close their session after an answer, and ask on in another.
      expect((await answered(seed, 2, 200)).operations).toBe(2 * sessions + users);
      all += sessions;
    }
    expect(all).toBeGreaterThan(sized(1, 5));
  });

  it('a lock that does not send a lost grant again makes no progress', async () => {
    const results: RunResult[] = [];
    for (let seed = 1; seed <= 8; seed++)
      results.push(await simulate(withoutRetransmission, options(seed, { faults: ['loss'] })));
    const found = results.map((result) => result.found).find((violation) => violation !== undefined);
    expect(found).toMatchObject({ code: 'NO_PROGRESS', check: 'LIVE', node: 'cluster' });
    expect(found?.evidence.waitingFor).toContainEqual(expect.stringContaining('to hold the lock again'));
  });

  it('no progress is demanded of a ring of which a node has crashed', async () => {
    const runs = Array.from({ length: 20 }, (_, seed) =>
      simulate(lockSimulation, options(seed, { faults: ['crash'], nodes: 5 })),
    );
    const crashed = (await Promise.all(runs)).filter((run) => run.faultsFired.crash > 0);
    expect(crashed.length).toBeGreaterThan(0);
    for (const { found, livenessSteps } of crashed) expect([found, livenessSteps]).toEqual([undefined, 0]);
  });
});

describe("IronRSM's progress check", () => {
  const replicas = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));

  it('names the replicas that lag, and counts the view changes', () => {
    const { constants } = ironrsmSimulation.draw(new Random(1), { nodes: 3 });
    const state = ironrsmProtocol.init(constants, replicas[0] as (typeof replicas)[number]);
    let view = state.election.view;
    let opsComplete = 0;
    const progress = answersAndAgreement(constants, [], new RsmClientHistory(constants), {
      running: replicas,
      stateOf: (host) => ({
        ...state,
        election: { ...state.election, view },
        executor: { ...state.executor, opsComplete: host === replicas[0] ? opsComplete : 0 },
      }),
    });
    expect([progress.reached(), progress.waitingFor()]).toEqual([true, []]);
    opsComplete = 2;
    expect(progress.reached()).toBe(false);
    expect(noProgress(progress, 10, 20).evidence.waitingFor).toEqual([
      'the running replicas to reach the same position, instead of 2, 0, 0',
    ]);
    expect(progress.check?.()).toEqual(E.right(undefined));
    view = { seqno: 100, proposer: 0 };
    expect(progress.check?.()).toMatchObject({ left: { code: 'ELECTION_STORM' } });
  });

  it('then requires a view that lasts three epochs, and restarts the count at each view change', () => {
    const { constants } = ironrsmSimulation.draw(new Random(1), { nodes: 3 });
    const state = ironrsmProtocol.init(constants, replicas[0] as (typeof replicas)[number]);
    let { election } = state;
    const healed = { running: replicas, stateOf: () => ({ ...state, election }) };
    const lasting = answersAndAgreement(constants, [], new RsmClientHistory(constants), healed).afterwards?.();
    const reached = [1, 1, 1, 2, 2, 2, 2].map((seqno, epochEndMs) => {
      election = { ...election, view: { seqno, proposer: 0 }, epochEndMs };
      return lasting?.reached();
    });
    expect(reached.indexOf(true)).toBe(6);
  });
});
