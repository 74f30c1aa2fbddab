/** Snapshots of any state machine, in the form in which checkpoints hold protocol values. */
import { E } from '../../../src/protocol/index.js';
import { fromPlain, toPlain } from '../../../src/refinement/index.js';
import type { AppliedCodec, AppliedRecord } from '../shared/machine.js';

const parsed = (bytes: Uint8Array): unknown => {
  try {
    return E.getOrElseW(() => undefined)(fromPlain(JSON.parse(Buffer.from(bytes).toString())));
  } catch {
    return undefined;
  }
};

export const appliedCodec: AppliedCodec = {
  encode: ({ app, time, count, replies, usage }) =>
    new TextEncoder().encode(JSON.stringify(toPlain([app, time, count, replies, ...(usage ? [usage] : [])]))),
  decode: (bytes) => {
    const fields = parsed(bytes);
    if (!Array.isArray(fields)) return undefined;
    const [app, time, count, replies, usage] = fields as unknown[];
    if (typeof time !== 'number' || typeof count !== 'number' || !Array.isArray(replies)) return undefined;
    return { app, time, count, replies: replies as AppliedRecord['replies'], ...(usage ? { usage } : {}) };
  },
};
