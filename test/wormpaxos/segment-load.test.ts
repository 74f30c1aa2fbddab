/** When a replica pads a segment. */
import { expect, it } from 'vitest';
import { SegmentLoad } from '../../systems/wormpaxos/host/segment-load.js';
import { defaultParameters, type Slot } from '../../systems/wormpaxos/shared.js';

const none = new Map<number, Slot>();
const newLoad = (): SegmentLoad => new SegmentLoad({ ...defaultParameters, segmentBytesMax: 1000 });

it('a segment is full once its executed and open batches reach the limit, and the next one is not', () => {
  const load = newLoad();
  for (let opn = 0; opn < 9; opn++) load.executed(opn, new Uint8Array(100));
  const open = new Map<number, Slot>([[9, { status: 'writing', batch: new Uint8Array(100) }]]);
  expect([load.isFull(9, none), load.isFull(10, open), load.isFull(1024, open)]).toEqual([false, true, false]);
});

it('a restarted replica counts the batches that it has not seen, until the segment has ended', () => {
  const load = newLoad();
  load.executed(9, new Uint8Array(100));
  for (let opn = 10; opn < 1024; opn++) {
    expect(load.isFull(opn, none)).toBe(true);
    load.executed(opn, new Uint8Array(0));
  }
  load.executed(1024, new Uint8Array(100));
  expect(load.isFull(1025, none)).toBe(false);
});
