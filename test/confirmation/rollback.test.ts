/** A replica keeps its confirmed state, also in a checkpoint, and goes back to it. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { OrderedMap, PersistentMap, S, service } from '../../src/index.js';
import { patched, patchOf } from '../../src/protocol/values/patch.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { decide, execute, informed, initService } from '../../src/replication/protocol/index.js';
import { storedReplica } from '../../src/replication/refinement/stored.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { defaultServiceParameters } from '../../src/replication/shared/configuration.js';
import { batchCodec, joined, parted } from '../../src/replication/shared/requests.js';
import { placeOf, rollbackRequest } from '../../src/replication/shared/verdicts.js';
import { versionSource } from '../../src/spec/version-source.js';
import { addressOf, client } from './replicas.js';

describe('a patch', () => {
  const key = fc.constantFrom('a', 'b', 'c', '1', 'toString', '__proto__');
  const entries = (value) => fc.array(fc.tuple(key, value), { maxLength: 4 });
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom(0, -0, 1, 1n, 'a', null, Number.NaN, Uint8Array.of(1), [1], { a: [] }),
      fc.array(fc.option(tie('value'), { nil: undefined }), { maxLength: 6 }),
      entries(fc.option(tie('value'), { nil: undefined })).map(Object.fromEntries),
      entries(tie('value')).map((all) => PersistentMap.of(all)),
      entries(tie('value')).map((all) => OrderedMap.of(all)),
    ),
  }));
  const spelled = (one: unknown): unknown => {
    if (typeof one !== 'object' || one === null || one instanceof Uint8Array) return one;
    const isMap = one instanceof PersistentMap || one instanceof OrderedMap;
    const kind = Array.isArray(one) ? 'array' : [isMap, one instanceof OrderedMap];
    return [kind, (isMap ? [...one] : Object.entries(one)).map(([name, item]) => [name, spelled(item)])];
  };

  it('gives back any value, with its order of fields', async () => {
    await fc.assert(
      fc.property(value, value, value, (shared, one, other) => {
        const [source, wanted] = [
          [one, shared, { one, shared }],
          [shared, other, { shared, one: other }],
        ];
        expect(spelled(patched(source, patchOf(source, wanted)))).toEqual(spelled(wanted));
      }),
      { numRuns: 1000, seed: 1 },
    );
  });

  it('depends on no identity, and puts no object in two places', () => {
    const job = () => ({ tries: [0] });
    const source = { jobs: [job(), 1, job()], map: PersistentMap.of([['a', job()]]) };
    const wanted = { jobs: [...source.jobs.slice(1), job(), job()], map: source.map.set('b', job()) };
    const copy = { jobs: structuredClone(wanted.jobs), map: PersistentMap.of(['b', 'a'].map((name) => [name, job()])) };
    expect(patchOf(source, copy)).toEqual(patchOf(source, wanted));
    expect(new Set(patched(source, patchOf(source, copy)).jobs).size).toBe(4);
  });

  it('does not grow with the parts that both versions share', () => {
    const queue = Array.from({ length: 10_000 }, (_, id) => ({ id }));
    const fields = Object.fromEntries(queue.map((job) => [`job${job.id}`, job]));
    const map = PersistentMap.of(Object.entries(fields));
    const { job77: _, ...fewer } = fields;
    const later = { queue: [...queue.slice(1), { id: -1 }], fields: fewer, map: map.delete('job5') };
    expect(JSON.stringify(patchOf(later, { queue, fields, map })).length).toBeLessThan(200);
  });
});

let machine = '';
const api = service({
  name: 'words',
  init: { text: '' },
  requests: {
    later: {
      timed: true,
      apply: (state, _, { schedule }) => {
        schedule('key', 0, { tag: 'add', word: 't' });
        return [state, 'ok'];
      },
    },
    add: {
      args: { word: S.text(9) },
      returns: S.text(99),
      apply: ({ text }, { word }) => [{ text: text + word + machine }, text],
    },
  },
});
const configuration = {
  replicas: [addressOf('a')],
  parameters: defaultServiceParameters,
  app: serviceApplication(api),
};
const initial = initService(configuration, addressOf('a'));

const executed = (s, requests, skipped?: readonly number[]) => {
  const batch = batchCodec.encode({ stamp: s.executor.opsComplete, requests });
  const { executor, transfer } = execute(decide(s, null, batch), 0, skipped);
  return { ...s, executor, transfer };
};

const add = (seqno: number, ...words: string[]) => {
  const value = joined(words.map((word) => Buffer.from(`add ${word}`)));
  return { tag: 'execute', client, session: 0, seqno, floor: 1, until: 1000, value };
};

const started = (version = 9) =>
  executed(initial, [
    { tag: 'upgrade', version },
    { tag: 'upgrade', version, ...historyCommand(true) },
    { tag: 'open', client, token: 1, ordered: true, opener: '' },
  ]);

const textOf = (s): string => s.executor.machine.app.state.text;
const repliesOf = (s) =>
  [...s.executor.machine.sessions.done.values()]
    .sort((a, b) => a.seqno - b.seqno)
    .map(({ reply }) => parted(reply).map((part) => Buffer.from(part).toString()));
const told = (s, verdict: string, position: number) => ({
  ...s,
  executor: informed(s, versionSource, { tag: 'upgrade', version: 9, verdict, position, values: [] }),
});

/** Position 3 is confirmed, and includes a skipped operation. Two more batches follow. */
const disputed = () => {
  const confirmed = executed(executed(started(), [add(1, 'a')]), [add(2, 'b', 'X', 'c')], [placeOf(0, 1)]);
  const s = executed(executed(confirmed, [add(3, 'd', 'e')]), [add(4, 'f')]);
  const rollback = { opn: 5, position: 4, digest: confirmed.executor.machine.app.history.digest };
  return { s, rollback };
};

it('a skipped operation fails alone, and only from protocol version 9 on', () => {
  const skipping = (version: number) => executed(started(version), [add(1, 'a', 'b', 'c')], [placeOf(0, 1)]);
  expect(repliesOf(skipping(9))).toEqual([['""', expect.stringContaining('nothing was changed'), '"a"']]);
  expect([textOf(skipping(9)), textOf(skipping(8)), skipping(8).executor.trail]).toEqual(['ac', 'abc', undefined]);
});

describe('a rollback', () => {
  const { strip, restore } = storedReplica();

  it.each([
    ['in memory', (s) => s],
    ['after a release', (s) => told(s, 'release', 2)],
    ['after a checkpoint', (s) => restore(initial, strip(told(s, 'release', 3)))],
  ])('fails its position, and lets later requests execute again (%s)', (_, changed) => {
    const { s, rollback } = disputed();
    const back = executed(changed(s), [rollbackRequest(rollback), add(5, 'g')]);
    const failure = expect.stringMatching(/no majority .* nothing was changed/);
    expect([textOf(back), repliesOf(back).slice(2)]).toEqual(['abc', [[failure, failure]]]);
    expect(back.executor).toMatchObject({ logStart: 6, trail: { decided: 6, failedAt: 4, stages: [] } });
    expect(textOf(executed(back, [add(3, 'd', 'e'), add(5, 'g'), add(4, 'f'), add(5, 'g')]))).toBe('abcfg');
  });

  it('postpones the timers that were due at its position', () => {
    const first = executed(started(), [{ ...add(1), value: joined([Buffer.from('later')]) }]);
    const fired = executed(first, [{ tag: 'tick', opn: 2 }]);
    const { digest } = first.executor.machine.app.history;
    const back = executed(executed(fired, [rollbackRequest({ opn: 3, position: 3, digest })]), [
      { tag: 'tick', opn: 4 },
    ]);
    expect([textOf(fired), textOf(back)]).toEqual(['t', '']);
    expect(back.executor.machine.app.timers.failed.get('key')).toMatchObject({ cause: 'disputed' });
  });

  it('has no effect in another batch than it names', () => {
    const { s, rollback } = disputed();
    expect(textOf(executed(executed(s, []), [rollbackRequest(rollback)]))).toBe('abcdef');
  });

  it('stops a replica that cannot compute the confirmed state again', () => {
    const { s, rollback } = disputed();
    machine = '!';
    try {
      expect(() => executed(s, [rollbackRequest(rollback)])).toThrow('STATE_DIFFERS');
    } finally {
      machine = '';
    }
  });
});

it('a replica keeps at most two states while confirmations lag, and none once they have caught up', () => {
  let s = started();
  for (let seqno = 1; seqno <= 12; seqno++) {
    s = told(executed(s, [add(seqno, 'a')]), 'release', seqno - 1);
    const positions = s.executor.trail.stages.map(({ position }) => position);
    expect([positions.length <= 2, seqno - positions[0] <= 4]).toEqual([true, true]);
  }
  expect(told(s, 'release', 13).executor.trail.stages).toEqual([]);
});

it('a replica abstains only from a position that it has not reached', () => {
  const { s } = disputed();
  expect(told(told(s, 'abstain', 5), 'abstain', 6).executor.trail.abstentions).toEqual([6]);
});

it('refuses every patch that ends early', () => {
  const source = { list: [1, 2, 3], map: PersistentMap.of([['a', 1]]), same: 'x' };
  const patch = patchOf(source, { list: [1, 4, 3], map: PersistentMap.of([['b', 2]]), same: 'x' });
  for (const length of patch.keys()) expect(() => patched(source, patch.slice(0, length))).toThrow('ends early');
});

it('refuses a state in the place of a patch', () => {
  expect(() => patched({ count: 1 }, { count: 2 } as never)).toThrow('is not a list');
});
