/** How threads of an exploration share a level, with two shares in one thread, so that every exchange happens. */
import { describe, expect, it } from 'vitest';
import { type ActionModel, always, explore, noDeadlock, sometimes } from '../../../src/checks/explorer/index.js';
import type { ActionValue, StateModel } from '../../../src/checks/explorer/model.js';
import { packed, unpacked } from '../../../src/checks/explorer/packed-states.js';
import { Share } from '../../../src/checks/explorer/share.js';
import { tableMemory } from '../../../src/checks/explorer/state-table.js';
import { addTotals, emptyTotals } from '../../../src/checks/explorer/totals.js';
import { type Command, controlWords, type Rest, words } from '../../../src/checks/explorer/worker-protocol.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';

interface Shelf {
  readonly places: readonly { readonly books: number }[];
  readonly lent: PersistentMap<string, number>;
  readonly last: Uint8Array | undefined;
}

const shelf: ActionModel<Shelf, number> = {
  name: 'shelf',
  init: () => [{ places: [0, 1, 2].map(() => ({ books: 0 })), lent: PersistentMap.of([]), last: undefined }],
  actions: () => [0, 1, 2],
  next: (s, at) => {
    const books = s.places[at]?.books ?? 0;
    if (books === 9) return undefined;
    const places = s.places.map((place, i) => (i === at ? { books: books + 1 } : place));
    return { places, lent: s.lent.set(`place ${at}`, books), last: Uint8Array.of(at) };
  },
  properties: [
    always('nine at most', (s) => s.places.every(({ books }) => books <= 9)),
    sometimes('all lent', (s) => s.places.every(({ books }) => books === 9)),
    noDeadlock(() => true),
  ],
};

const copied: ActionModel<Shelf, number> = { ...shelf, transfer: { pack: (s) => s, unpack: (s) => s as Shelf } };

describe.each([
  ['are computed again', shelf],
  ['are copied', copied],
])('two shares of an exploration whose moved states %s', (_, model) => {
  const untyped = model as unknown as StateModel<unknown, ActionValue>;
  const control = new Int32Array(new SharedArrayBuffer(4 * controlWords.count));
  const progress = new Float64Array(new SharedArrayBuffer(16 * words.count));
  const memory = tableMemory(2 ** 16, true);
  const shared = { symmetry: false, all: false, memory, control, progress };
  const [first, second] = [0, 1].map((index) => new Share({ ...shared, index }, untyped)) as [Share, Share];

  const rest = (share: Share, command: Command, untilMs?: number): Rest => {
    Atomics.store(control, controlWords.pause, 0);
    const reply = share.obey(command, untilMs);
    if (reply.tag !== 'rest') throw new Error('another answer');
    return reply.rest;
  };

  /** As a message does it. */
  const giveHalf = ({ left }: Rest): number => {
    const reply = first.obey({ tag: 'give', count: Math.floor(left / 2) });
    if (reply.tag !== 'given') throw new Error('another answer');
    const states = unpacked(structuredClone(packed(reply.states)));
    rest(second, { tag: 'take', states, ids: reply.ids });
    return states.length + reply.ids.length;
  };

  it('give the results and counts of a single exploration, even if states move between them mid-level', async () => {
    rest(first, { tag: 'begin', memory });
    let given = 0;
    let rests: readonly Rest[] = [];
    for (let [from, to] = [0, 1]; from < to; [from, to] = [to, memory.next[0] as number]) {
      const next: Command = { tag: 'explore', to, level: 'next', memory };
      let [one, other] = [rest(first, next, 0), rest(second, next)];
      while (one.why === 'needed') {
        given += giveHalf(one);
        other = rest(second, { ...next, level: 'same' });
        one = rest(first, { tag: 'goOn' }, 0);
      }
      rests = [one, other];
    }
    const totals = emptyTotals();
    for (const share of rests) addTotals(totals, share.totals);
    const { generated, distinct, ends, reached } = await explore(shelf);
    expect({ ...totals, reached: Object.fromEntries(totals.reached) }).toMatchObject({
      ...{ generated, distinct, ends, reached },
    });
    expect(distinct).toBeGreaterThan(1_000);
    expect(given).toBeGreaterThan(20);
    expect(rests[1]?.totals.generated).toBeGreaterThan(0);
  });

  it('all pause if one has no work left and the other has much', () => {
    progress[words.left] = 1_000;
    expect(rest(second, { tag: 'explore', to: 0, level: 'same', memory }).why).toBe('done');
    expect(Atomics.load(control, controlWords.pause)).toBe(1);
  });
});
