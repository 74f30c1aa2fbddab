/**
 * The counter: every request, whatever its bytes, adds one and is answered with the new count (IronFleet's sample
 * application).
 */
import { successor } from '../../../spec/nat.js';
import { E } from '../../../spec/prelude.js';
import { type Application, wholeState } from '../application.js';

const countBytes = 8;

/** A count as 8 bytes, big-endian: the reply and the state on the wire. */
const encodeCount = (count: number): Uint8Array => {
  const bytes = new Uint8Array(countBytes);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(count));
  return bytes;
};

/** Decodes a reply or a transferred state. Returns `Left` with the reason if it is invalid. */
export const decodeCount = (bytes: Uint8Array): E.Either<string, number> => {
  if (bytes.length !== countBytes) return E.left(`a count must have ${countBytes} bytes, not ${bytes.length}`);
  const count = Number(new DataView(bytes.buffer, bytes.byteOffset, bytes.length).getBigUint64(0));
  return Number.isSafeInteger(count) ? E.right(count) : E.left('the count exceeds the safe integer range');
};

/** The counter. Its state is how many requests were applied. */
export const counter = {
  name: 'counter',
  initial: 0,
  apply: (count, _request?: Uint8Array) => {
    const state = successor(count);
    return { state, reply: encodeCount(state) };
  },
  ...wholeState(encodeCount, decodeCount),
} satisfies Application<number>;
