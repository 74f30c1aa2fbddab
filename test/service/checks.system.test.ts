/** With default settings, both checkers pass correct systems on `service`, and fail broken ones. */
import { describe, expect, it } from 'vitest';
import { abd } from '../../examples/abd.js';
import { api as likeApi, likes } from '../../examples/likes.js';
import { seats } from '../../examples/seats.js';
import { type Exploration, explore } from '../../src/checks/explorer/index.js';
import { faultNames } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import { handlers, primaryBackup, reliable, seqNum } from '../../src/define/transformers/index.js';
import { defineSystem, S, type System, service } from '../../src/index.js';
import { sized } from '../campaign-size.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { firstFound, goodRuns, runOf } from '../transformers/runs.js';
import { counterParts, hostedCounter, queueServer, relayedQueue } from './systems.js';

const runs = sized(1, 15);
const short = { steps: sized(120, 1000) };

const explored = async ({ explorations, name }: System): Promise<Exploration> => {
  const { make, size, bound, operations } = explorations[name] as System['explorations'][string];
  return explore(await make(size.default, bound?.default ?? 0, operations?.default ?? 0), { stepMsMax: 120_000 });
};

describe('a correct system', () => {
  it.each<[string, () => Promise<unknown>]>([
    ['ABD', async () => goodRuns(await abd.simulated(), runs, faultNames, short)],
    ['seats on Raft', async () => goodRuns(await seats.simulated(), runs, faultNames, short)],
    ['a CRDT', async () => goodRuns(await likes.simulated(), runs, ['loss', 'partition'], short)],
    ['a queue', async () => goodRuns(await queueServer().simulated(), runs, faultNames, short)],
    ['a wrapped queue', async () => goodRuns(await reliable(relayedQueue).simulated(), runs, ['loss'], short)],
    ['a numbered queue', async () => goodRuns(await seqNum(relayedQueue).simulated(), runs, ['duplicate'], short)],
    ['a host', async () => goodRuns(await hostedCounter().simulated(), runs, faultNames, short)],
  ])('passes the simulator: %s', async (_, run) => expect(await run()).not.toEqual({}));

  it('passes the differential test in which an append contradicts the last compacted entry', async () => {
    const { found } = await simulate(await seats.simulated(), runOf(21, faultNames, { steps: 1000 }));
    expect(found).toBeUndefined();
  });

  it('passes its default model', async () => expectGood(await explored(hostedCounter())));

  it('is explored on the network that it claims, and its wrapper on any', async () => {
    const modelOf = ({ explorations, name }: System) => explorations[name]?.make(3, 30, 1);
    expect((await modelOf(relayedQueue))?.name).toContain('network async');
    expect((await modelOf(reliable(relayedQueue)))?.name).not.toContain('network');
  });

  it('passes the self-tests of the checks', async () => {
    expect(await (await hostedCounter().simulation('host')).tryCanaries()).toMatchObject({ silent: [], untried: [] });
  });
});

describe('a broken system', () => {
  it('whose onInput throws is reported with the line', async () => {
    const api = service({ name: 'one', init: 0, requests: { get: { returns: S.nat, read: (n) => n } } });
    const onInput = (): never => {
      throw new Error('unfinished');
    };
    const system = handlers({ name: 'one', nodes: [1, 1], api, init: () => 0, onInput });
    expect((await firstFound(await system.simulated(), []))?.evidence).toMatchObject({
      error: expect.stringContaining('unfinished'),
      at: expect.stringContaining('checks.system.test.ts'),
    });
  });

  it('that drops jobs fails both checkers', async () => {
    const lossy = queueServer((jobs) => jobs.slice(0, 1));
    expect(await firstFound(await lossy.simulated(), [], short)).toMatchObject({ code: 'NOT_LINEARIZABLE' });
    expect((await explored(lossy)).found).toMatchObject([{ code: 'NOT_LINEARIZABLE' }]);
  });

  it('that executes a duplicate is not linearizable', async () => {
    const found = await firstFound(await relayedQueue.simulated(), ['duplicate'], short);
    expect(found).toMatchObject({ code: 'NOT_LINEARIZABLE' });
  });

  it('fails a plain predicate', async () => {
    const system = defineSystem({
      ...counterParts,
      invariants: { small: (nodes) => [...nodes.values()].every(({ count }) => count < 3) },
    });
    expect(await firstFound(await system.simulated(), [])).toMatchObject({ code: 'INVARIANT', rule: 'small' });
  });

  it('whose host differs in a field fails the derived abstraction', async () => {
    expect(await firstFound(await hostedCounter(2).simulated(), [])).toMatchObject({
      evidence: { component: 'count' },
    });
  });

  it('whose request fails only after a long run is reported', async () => {
    const api = service({
      name: 'n',
      init: 0,
      requests: { next: { returns: S.int(0, 35), apply: (n) => [n + 1, n] } },
    });
    const found = await firstFound(await primaryBackup(api).simulated(), []);
    expect(found).toMatchObject({ rule: 'no request fails with an internal error' });
  });
});

describe('nodes that never talk to each other', () => {
  const isolated = (sendTo: 'one node' | 'any node', mustAgree = false) =>
    handlers({
      name: 'isolated',
      nodes: [2, 2],
      api: likeApi,
      sendTo,
      init: (): readonly string[] => [],
      onInput: (ids, { tag }, request, { reply }) => {
        reply(request, tag === 'like' ? 'ok' : ids.length);
        return tag === 'like' ? [...ids, `${request.client} ${request.seqno}`] : ids;
      },
      invariants: { once: (nodes) => [...nodes.values()].flat().every((id, i, all) => all.indexOf(id) === i) },
      eventually: { agree: (nodes) => !mustAgree || new Set([...nodes.values()].map(String)).size === 1 },
    }).simulated();

  it('execute a write twice only if its retries move on', async () => {
    await goodRuns(await isolated('one node'), 4, ['loss', 'duplicate'], short);
    expect(await firstFound(await isolated('any node'), ['loss', 'duplicate'], short)).toMatchObject({ rule: 'once' });
  });

  it('do not converge', async () => {
    const found = await firstFound(await isolated('one node', true), [], short);
    expect(found).toMatchObject({ code: 'NO_PROGRESS', evidence: { waitingFor: ['agree'] } });
  });
});
