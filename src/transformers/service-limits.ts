/**
 * The limits on a service under `raft`, `primaryBackup` and `handlers`, which start with their protocol version 2: a
 * memory quota, and a margin on the call stack (docs/memory.md).
 */

import { withLessStack } from '../protocol/purity/call-stack.js';
import { screeningWrites } from '../protocol/purity/ignored-writes.js';
import { bytesOfValue } from '../protocol/values/footprint.js';
import type { Versions } from '../refinement/definition.js';
import type { RunningService } from '../refinement/running-service.js';
import { refusal } from '../system/service/language.js';

const limitsVersion = 2;

/** A node's state has this from version 2 on. Its fields are absent until the first quota. */
export interface Usage {
  readonly limitBytes?: number;
  readonly usedBytes?: number;
}

/**
 * The runtime's input is one number, so that it fits into a message of version 1. Up to `limitsVersion` it is a
 * version, and above that a quota.
 */
export const configured = (usage: Usage | undefined, state: unknown, input: number): Usage | undefined => {
  if (usage === undefined) return input === limitsVersion ? {} : undefined;
  return input > limitsVersion ? { limitBytes: input, usedBytes: usage.usedBytes ?? bytesOfValue(state) } : usage;
};

/** The `versions` part of such a system. `message` carries the runtime's input. */
export const limitVersions = <S, M>(
  message: (input: number) => M,
  usageOf: (state: S) => Usage | undefined,
  runningService: (state: S) => RunningService<M>,
): Versions<unknown, S, M> => ({
  current: limitsVersion,
  earlier: { 1: {} },
  inGroups: { startVersion: 1 },
  switchover: {
    message,
    active: (state) => (usageOf(state) === undefined ? 1 : limitsVersion),
    quota: { since: limitsVersion, message: (limitBytes) => message(Math.max(limitsVersion + 1, limitBytes)) },
    runningService: (state) => usageOf(state) && runningService(state),
  },
});

/**
 * A full service must still be able to drain, as a queue does by leasing its jobs. Such writes may exceed the quota.
 */
export const drainingFactor = 1.125;

export const outOfMemory = refusal('OOM the service has reached its memory quota: delete data, or raise --max-memory');

const marginSlots = 4096;

/** Calls `run` with less stack than any later execution of the same request has, and notices ignored writes. */
export const withStackMargin = <A>(run: () => A): A => screeningWrites(() => withLessStack(marginSlots, run));
