/**
 * When a node writes its state anew. Records are what it must run through when it starts, and a byte of them costs
 * more than a byte of a state does; but states that are written often take the node's time, and the disk's.
 */

/**
 * Below so many bytes no state is worth its writes. Few, since a node that starts runs through them with code that is
 * not compiled yet: a megabyte of small requests took two fifths of its start.
 */
const recordBytesMin = 128 * 1024;

/** After so many a small state is written however soon that is. */
export const recordBytesDefault = 4 * 1024 * 1024;

/** However small a state is, the node waits for its disk four times, and removes a file. */
const pauseMsMin = 1_000;

/** A fortieth of the speed at which one state of 5 MB was written. */
const stateBytesPerMs = 1_600;

/** What happened since the last state was begun. */
export interface SinceState {
  readonly stateBytes: number;
  readonly recordBytes: number;
  readonly passedMs: number;
}

/**
 * Once there are `least` bytes of records, and twice as many as of the state. Where there is time, a quarter as many
 * will do, from 128 KiB on.
 */
export const isStateDue = ({ stateBytes, recordBytes, passedMs }: SinceState, least: number): boolean => {
  if (recordBytes >= Math.max(least, 2 * stateBytes)) return true;
  const hasTime = passedMs >= Math.max(pauseMsMin, stateBytes / stateBytesPerMs);
  return hasTime && recordBytes >= Math.max(recordBytesMin, stateBytes / 4);
};
