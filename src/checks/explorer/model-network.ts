/** The packets in flight in a model, under one of the networks of `src/protocol/network.ts`. */
import type { NetworkSemantics } from '../../protocol/network.js';

/** The keys of the packets in flight. Equal contents give equal lists, whatever the order of the steps before. */
export type InFlight = readonly string[];

/** Copies of one packet in flight beyond which a state is out of bounds. Retransmission would add them forever. */
const copiesMax = 2;

/** A packet's key starts with its source and its target. */
const linkOf = (key: string): string => key.slice(0, key.indexOf(' ', key.indexOf(' ') + 1));

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

/** Whether a model needs `InFlight`. If packets repeat and are never lost, all that were ever sent are in flight. */
export const tracksPackets = ({ duplicates, drops }: NetworkSemantics): boolean => drops || !duplicates;

/** Adds `keys`, in send order. On a network that duplicates, a second copy of a packet is redundant. */
export const withSends = ({ reorders, duplicates }: NetworkSemantics, inFlight: InFlight, keys: InFlight): InFlight => {
  const added = duplicates ? [...new Set(keys)].filter((key) => !inFlight.includes(key)) : keys;
  if (added.length === 0) return inFlight;
  // The sort is stable, so each link keeps its order.
  return [...inFlight, ...added].sort(reorders ? compare : (a, b) => compare(linkOf(a), linkOf(b)));
};

/** Without the oldest copy of `key`. */
export const withoutOne = (inFlight: InFlight, key: string): InFlight => inFlight.toSpliced(inFlight.indexOf(key), 1);

/** The packets that may arrive next, each once. */
export const arriving = ({ reorders }: NetworkSemantics, inFlight: InFlight): InFlight => {
  const groupOf = reorders ? (key: string): string => key : linkOf;
  return inFlight.filter((key, i) => i === 0 || groupOf(key) !== groupOf(inFlight[i - 1] as string));
};

/** Whether no packet has too many copies in flight. */
export const hasFewCopies = (inFlight: InFlight): boolean =>
  inFlight.every((key) => inFlight.filter((other) => other === key).length <= copiesMax);
