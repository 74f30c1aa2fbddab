/** The passes over a step's change skip the shared items of a long array, and compute what they would without that. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { changeDigest } from '../../src/node/storage/change-digest.js';
import { differenceDigest } from '../../src/protocol/maps/difference-digest.js';
import { runsDiffer } from '../../src/protocol/purity/runs-differ.js';
import { storageMistake } from '../../src/protocol/purity/storable.js';
import { growthOf } from '../../src/protocol/values/footprint.js';
import { equalChanges } from '../../src/refinement/values/difference.js';

const length = 900;
const records = () => Array.from({ length }, (_, id) => ({ id: id % 700, tags: [`t${id % 3}`] }));
const edits = fc.array(fc.tuple(fc.nat(length), fc.nat(2), fc.nat(2)), { maxLength: 3 });
const edited = (list, splices) =>
  splices.reduce(
    (items, [at, removed, added]) =>
      items.toSpliced(at, removed, ...Array.from({ length: added }, () => ({ id: -at }))),
    list,
  );

it('digests and sizes do not depend on which items are shared', async () => {
  await fc.assert(
    fc.property(edits, (splices) => {
      const before = records();
      const after = edited(before, splices);
      for (const pass of [changeDigest, differenceDigest, growthOf])
        expect(pass(before, after.slice())).toEqual(pass(before, structuredClone(after)));
    }),
  );
});

it('one wrong item is found at any place', async () => {
  await fc.assert(
    fc.property(edits, fc.nat(length - 7), (splices, at) => {
      const ours = records();
      const theirs = records();
      const after = edited(ours, splices);
      const alike = edited(theirs, splices);
      expect(equalChanges(ours, after, theirs, alike)).toBe(true);
      expect(equalChanges(ours, after, theirs, alike.with(at, { id: 'wrong' }))).toBe(false);
      expect(runsDiffer(after, after.slice())).toBeUndefined();
      expect(runsDiffer(after, after.with(at, { id: 'wrong' }))).toEqual([at, 'id']);
      expect(storageMistake(ours, after.with(at, { id: Symbol() }))).toContain(`[${at}]`);
    }),
  );
});
