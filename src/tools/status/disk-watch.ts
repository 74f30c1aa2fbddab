/** Reports a disk that takes too long. */
import { stallMsMin } from '../../node/storage/sync-status.js';
import type { EventFields } from './events.js';

/** A shorter stall often hits all nodes at once, and disconnecting their clients would not help. */
export const unreadyStallMsMin = 5000;

export const stallWords = (ms: number): string => `the disk has not responded for ${ms} ms`;

/** Returns a function to call periodically with the age of the pending call, or 0. It reports each stall once. */
export const watchStalls = (onStall: (fields: EventFields['diskStalled']) => void): ((pendingMs: number) => void) => {
  let isStalled = false;
  return (ms) => {
    if (!isStalled && ms >= stallMsMin)
      onStall({ message: `${stallWords(ms)}, so this node cannot store writes: check the disk and its load`, ms });
    isStalled = ms >= stallMsMin;
  };
};
