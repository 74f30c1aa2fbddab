/** The client that exceeds the session limits at the end of a run. */
import { expect, it } from 'vitest';
import { simulate } from '../../src/checks/index.js';
import { wormpaxos } from '../../systems/wormpaxos/index.js';
import { runOf } from '../transformers/runs.js';

const system = await wormpaxos.simulated();

const run = (parameters, change = (message) => message) => {
  const draw = (random, options) => {
    const cluster = system.draw(random, { ...options, parameters });
    const clients = cluster.clients.map((client) => ({
      start: (io) => client.start(io),
      receive: (packet) => client.receive({ ...packet, message: change(packet.message) }),
    }));
    return { ...cluster, clients };
  };
  const systemOptions = { app: 'counter', alwaysMisused: true, machines: 1, sessions: 1, users: 1 };
  return simulate({ ...system, draw }, runOf(1, [], { steps: 1, nodes: 3, systemOptions }));
};

it('reaches every limit in a run with almost no other load', async () => {
  const { found, reached } = await run({ sessionsMax: 6, sessionShare: 3, sessionIdleMs: 60_000, replyBytesMax: 40 });
  expect(found).toBeUndefined();
  const goals = [
    'reply gone',
    'SEQNO_REUSED refused',
    'REQUEST_TOO_LARGE refused',
    'session of a key that had its share ended',
    'no room for a session',
  ];
  expect(goals.filter((goal) => !reached[goal])).toEqual([]);
});

it('reports a refusal with the wrong reason', async () => {
  const idle = { sessionsMax: 8, heartbeatPeriodMs: 1000, suspectMs: 3000 };
  const { found } = await run(idle, (m) => (m.reason === 'SEQNO_REUSED' ? { ...m, reason: 'TOO_LATE' } : m));
  expect(found?.evidence).toMatchObject({ waitingFor: ['another request with a used seqno to get SEQNO_REUSED'] });
});
