// Applications that break their contract as people do.
import { randomUUID } from 'node:crypto';

const number = (n) => {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(n));
  return bytes;
};
const text = (words) => new TextEncoder().encode(words);
const words = (bytes) => new TextDecoder().decode(bytes);

/** One buffer for all replies. */
const reply = new Uint8Array(8);
export const oneBuffer = {
  name: 'one-buffer',
  initial: 0,
  apply: (n) => {
    reply.set(number(n + 1));
    return { state: n + 1, reply };
  },
};

/** Changes its state in place. */
export const inPlace = {
  name: 'in-place',
  initial: { items: [] },
  apply: (state, request) => {
    state.items.push(words(request));
    return { state, reply: text(state.items.join()) };
  },
};

/** A prefix drawn when the module is loaded. */
const prefix = Math.random().toString(36).slice(2, 6);
export const drawsAtLoad = {
  name: 'draws-at-load',
  initial: 0,
  apply: (n) => ({ state: n + 1, reply: text(`${prefix}-${n + 1}`) }),
};

/** Wipes the request after use. */
export const wipesRequest = {
  name: 'wipes-request',
  initial: [],
  apply: (items, request) => {
    const state = [...items, words(request)];
    request.fill(42);
    return { state, reply: text(state.join()) };
  },
};

/** Counts beside its state: another count after a restart, or where a replica took a state over. */
let calls = 0;
export const countsBeside = {
  name: 'counts-beside',
  initial: 0,
  apply: (n) => ({ state: n + 1, reply: number(++calls) }),
};

/** Draws from a source that no check can replace. */
export const drawsIds = {
  name: 'draws-ids',
  initial: 0,
  apply: (n) => ({ state: n + 1, reply: text(randomUUID()) }),
};

/** Changes the bytes of its state in place, which nothing can forbid. */
export const bytesInPlace = {
  name: 'bytes-in-place',
  initial: new Uint8Array(1),
  apply: (state) => {
    state[0]++;
    return { state, reply: new Uint8Array(state) };
  },
};

/** Answers later. */
export const answersLater = {
  name: 'answers-later',
  initial: 0,
  apply: async (n) => ({ state: n + 1, reply: number(n + 1) }),
};

/** A state that no check can look into. */
export const nativeMap = { name: 'native-map', initial: new Map(), apply: (state) => ({ state, reply: text('ok') }) };

const counting = { initial: 0, apply: (n) => ({ state: n + 1, reply: number(n + 1) }) };
const counts = (from, requests) => requests.map((_, i) => number(from + i + 1));

/** A faster way that is right, and some that are not, beside an `apply` that is. */
export const manyRight = {
  ...counting,
  name: 'many-right',
  applyMany: (n, requests) => ({ state: n + requests.length - 1, replies: counts(n, requests.slice(1)) }),
};
export const manyForgets = {
  ...counting,
  name: 'many-forgets',
  applyMany: (n, requests) => ({ state: n, replies: counts(n, requests) }),
};
export const manyRepliesAlike = {
  ...counting,
  name: 'many-replies-alike',
  applyMany: (n, requests) => ({ state: n + requests.length, replies: requests.map(() => number(n + 1)) }),
};
export const manyLater = {
  ...counting,
  name: 'many-later',
  applyMany: async (n, requests) => ({ state: n + requests.length, replies: counts(n, requests) }),
};
export const manySpoils = {
  ...counting,
  name: 'many-spoils',
  apply: (n) => (n < 0 ? { state: n } : counting.apply(n)),
  applyMany: (n) => ({ state: -1, replies: [number(n + 1)] }),
};
