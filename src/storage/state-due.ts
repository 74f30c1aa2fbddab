/**
 * When a node writes its state anew. Records are what it must run through when it starts, and a byte of them costs
 * more than a byte of a state does; but states that are written often take the node's time, and the disk's.
 */

/** What a node that starts runs through in a third of a second, about: where it serves keys alone, they wait for it. */
export const recordBytesDefault = 1024 * 1024;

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
 * will do, from `recordBytesDefault` on.
 */
export const isStateDue = ({ stateBytes, recordBytes, passedMs }: SinceState, least: number): boolean => {
  if (recordBytes < least) return false;
  const hasTime = passedMs * stateBytesPerMs >= stateBytes;
  return recordBytes >= 2 * stateBytes || (hasTime && recordBytes >= Math.max(recordBytesDefault, stateBytes / 4));
};
