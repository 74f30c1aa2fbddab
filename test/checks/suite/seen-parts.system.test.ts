/** The judge of a host compares all that a protocol's state consists of: of these systems, and of no broken one. */

import { describe, expect, it } from 'vitest';
import { alterationsOf, partsOf } from '../../../src/checks/suite/parts.js';
import type { TypesOf } from '../../../src/define/define-system.js';
import { OrderedMap } from '../../../src/protocol/maps/ordered-map.js';
import { PersistentMap } from '../../../src/protocol/maps/persistent-map.js';
import { equalValues } from '../../../src/refinement/values/index.js';
import { lock } from '../../../systems/lock/system.js';
import { lockServ, lockServSeqNum } from '../../../systems/lockserv/system.js';
import { primaryBackup } from '../../../systems/primary-backup/system.js';
import { isCampaign } from '../../campaign-size.js';
import { expectSeenWhole, type ShapeOf } from './state-shape.js';

type StateOf<S> = TypesOf<S>['state'];

describe('the parts of a state', () => {
  const state = {
    count: 1,
    name: 'a',
    on: true,
    big: 1n,
    none: null,
    bytes: Uint8Array.of(1, 2),
    list: [{ x: 1 }],
    table: PersistentMap.of([[3, Infinity]]),
    ordered: OrderedMap.of([['k', 'v']]),
    empty: { table: PersistentMap.empty(), ordered: OrderedMap.empty(), list: [], bytes: new Uint8Array() },
  };

  it('cover the whole state, each with its path', () => {
    expect([...partsOf(state)].map(({ path }) => path).join(' ')).toBe(
      ' count name on big none bytes list list.* list.*.x table table.* ordered ordered.* ' +
        'empty empty.table empty.ordered empty.list empty.bytes',
    );
  });

  it('can each be mutated, which gives a different state and leaves the original intact', () => {
    const before = structuredClone({ bytes: state.bytes, list: state.list });
    for (const { path, value, put } of partsOf(state)) {
      expect(equalValues(put(value), state)).toBe(true);
      const alterations = alterationsOf(value);
      expect(alterations.length, path).toBeGreaterThan(0);
      for (const [change, altered] of alterations)
        expect(equalValues(put(altered), state), `${path}: ${change}`).toBe(false);
    }
    expect({ bytes: state.bytes, list: state.list }).toEqual(before);
  });
});

describe('the judge of a host sees every part of the state of', () => {
  const seeds = Array.from({ length: 60 }, (_, i) => i + 1);

  it('the lock', async () => {
    const shape: ShapeOf<Omit<StateOf<typeof lock>, 'place'>> = {
      role: { tag: true, grantAtMs: true, resendAtMs: true },
      epoch: true,
    };
    await expectSeenWhole(lock, shape, seeds);
  });

  it('the primary-backup counter', async () => {
    const shape: ShapeOf<Omit<StateOf<typeof primaryBackup>, 'me' | 'constants'>> = {
      count: true,
      last: { each: { seqno: true, count: true } },
      pending: { client: true, seqno: true, resendAtMs: true },
    };
    await expectSeenWhole(primaryBackup, shape, seeds);
  });

  const role: ShapeOf<StateOf<typeof lockServ>['role']> = { tag: true, untilMs: true, queue: { each: true } };

  it('LockServ', () =>
    expectSeenWhole(lockServ, { role } satisfies ShapeOf<Omit<StateOf<typeof lockServ>, 'place'>>, seeds));

  it.runIf(isCampaign)('LockServ with sequence numbers', async () => {
    const shape: ShapeOf<StateOf<typeof lockServSeqNum>> = {
      inner: { place: { me: true, nodes: { each: true }, parameters: { holdMs: true, restMs: true } }, role },
      next: { each: true },
      seen: { each: { floor: true, above: { each: true } } },
    };
    await expectSeenWhole(lockServSeqNum, shape, seeds);
  });
});
