/**
 * The limits on a service under `raft`, `primaryBackup` and `handlers`, which start with their protocol version 2: a
 * memory quota, and a margin on the call stack (docs/nodes.md). From version 3 on, every execution of a request fails
 * on an ignored write, and not only its trial on arrival. Version 4 brings the rules of the engines'
 * `recordingVersion`. From version 5 on, replicas confirm results, and no write in place goes unnoticed. From
 * version 6 on, a user's code sees only what a reload would give it.
 */

import { hash } from 'node:crypto';
import { firstHistory } from '../../protocol/maps/history-digest.js';
import { withLessStack } from '../../protocol/purity/call-stack.js';
import { seekingHiddenWrites } from '../../protocol/purity/hidden-writes.js';
import { mayIgnoreWrites, screeningWrites } from '../../protocol/purity/ignored-writes.js';
import { reloading } from '../../protocol/purity/reloaded.js';
import { bytesOfValue } from '../../protocol/values/footprint.js';
import { type AbortCause, type Rehearser, rehearse } from '../../refinement/call-limiter.js';
import type { Versions } from '../../refinement/definition.js';
import type { RunningService } from '../../refinement/running-service.js';
import { refusal } from '../../services/language.js';
import { natMax } from '../../spec/nat.js';
import { E } from '../../spec/prelude.js';
import type { ResultHistory } from '../../spec/result-history.js';

const limitsVersion = 2;
const writesVersion = 3;
const exactVersion = 4;
export const confirmingVersion = 5;
export const reloadsVersion = 6;
const abortsVersion = 6;
const latestVersion = 6;

/** The input that switches to `writesVersion`. Version 2 would read 3 as a quota. */
const writesInput = 0;

/** The input that switches to `exactVersion`. Earlier logs hold 0, 1, 2 and quotas, of which `natMax` means none. */
const exactInput = natMax - 1;

const confirmingInput = natMax - 2;

/** The input that starts or ends the history of results. */
export const historyInput = (isOn: boolean): number => natMax - (isOn ? 3 : 4);

const latestInput = natMax - 5;

const firstReservedInput = latestInput;

const versionInputs: Readonly<Record<number, number>> = {
  [writesVersion]: writesInput,
  [exactVersion]: exactInput,
  [confirmingVersion]: confirmingInput,
  [latestVersion]: latestInput,
};

const quotaInput = (limitBytes: number): number =>
  limitBytes >= firstReservedInput ? natMax : Math.max(limitsVersion + 1, limitBytes);

/** A node's state has this from version 2 on. Its fields are absent until the first quota. */
export interface Usage {
  readonly limitBytes?: number;
  readonly usedBytes?: number;
  /** The protocol version, from 3 on. */
  readonly version?: number;
  /** Under `raft`, while the cluster confirms results. */
  readonly history?: ResultHistory;
}

/** Whether the rules of protocol version 3 apply. */
export const checksWrites = (usage: Usage | undefined): boolean => usage?.version !== undefined;

/** Whether the reply to a request that was aborted in its trial says so. */
export const namesAborts = (usage: Usage | undefined): boolean => (usage?.version ?? 0) >= abortsVersion;

/** Runs a user's code under the rules of the active version. */
export const underVersion = <A>(usage: Usage | undefined, run: () => A): A => {
  if (!checksWrites(usage)) return run();
  if ((usage?.version ?? 0) >= reloadsVersion) return reloading(() => screeningWrites(run));
  if ((usage?.version ?? 0) >= confirmingVersion) return seekingHiddenWrites(() => screeningWrites(run));
  return screeningWrites(run, usage?.version === writesVersion ? 'any' : 'lost');
};

/** The usage after a `historyInput`; `undefined` for another input. */
export const withHistorySetting = (usage: Usage, state: unknown, input: number): Usage | undefined => {
  const { history, ...rest } = usage;
  if (input === historyInput(true)) return { ...rest, history: history ?? firstHistory(state) };
  return input === historyInput(false) ? rest : undefined;
};

/**
 * The runtime's input is one number, so that it fits into a message of version 1. Up to `limitsVersion` it is a
 * version, and above that a quota.
 */
export const configured = (usage: Usage | undefined, state: unknown, input: number): Usage | undefined => {
  if (input === writesInput) return { ...usage, version: usage?.version ?? writesVersion };
  if (input === exactInput) return { ...usage, version: Math.max(exactVersion, usage?.version ?? 0) };
  if (input === confirmingInput) return { ...usage, version: Math.max(confirmingVersion, usage?.version ?? 0) };
  if (input === latestInput) return { ...usage, version: latestVersion };
  if (usage === undefined) return input === limitsVersion ? {} : undefined;
  if (input >= firstReservedInput && input < natMax) return withHistorySetting(usage, state, input);
  return input > limitsVersion
    ? { ...usage, limitBytes: input, usedBytes: usage.usedBytes ?? bytesOfValue(state) }
    : usage;
};

/** The `versions` part of such a system. `message` carries the runtime's input. */
export const limitVersions = <S, M>(
  message: (input: number) => M,
  usageOf: (state: S) => Usage | undefined,
  runningService: (state: S) => RunningService<M>,
): Versions<unknown, S, M> => ({
  current: latestVersion,
  earlier: { 1: {}, 2: {}, 3: {}, 4: {}, 5: {} },
  inGroups: { startVersion: 1 },
  switchover: {
    message: (version) => message(versionInputs[version] ?? version),
    skipsVersions: true,
    active: (state) => (usageOf(state) === undefined ? 1 : (usageOf(state)?.version ?? limitsVersion)),
    quota: { since: limitsVersion, message: (limitBytes) => message(quotaInput(limitBytes)) },
    runningService: (state) => {
      if (usageOf(state) !== undefined) return runningService(state);
      // A new cluster gets its first requests under version 1.
      return mayIgnoreWrites() ? { screen: runningService(state).screen } : undefined;
    },
  },
});

/**
 * A full service must still be able to drain, as a queue does by leasing its jobs. Such writes may exceed the quota.
 */
export const drainingFactor = 1.125;

export const outOfMemory = refusal('OOM the service has reached its memory quota: delete data, or raise --max-memory');

const marginSlots = 4096;

/** Calls `run` with less stack than any later execution of the same request has, and notices ignored writes. */
const withStackMargin = <A>(run: () => A): A => screeningWrites(() => withLessStack(marginSlots, run));

/**
 * Runs the trial of a request, whose text is `request`. The inner `Left` is an exception, which recurs in the step
 * itself and is reported there.
 */
export const tryRequest = <A>(
  rehearser: Rehearser | undefined,
  name: string,
  request: string | Uint8Array,
  trial: () => A,
): E.Either<AbortCause, E.Either<unknown, A>> => {
  const work = (): E.Either<unknown, A> =>
    E.tryCatch(
      () => withStackMargin(trial),
      (error) => error,
    );
  if (rehearser === undefined) return E.right(work());
  return rehearse(rehearser, { key: hash('sha256', request, 'base64'), name, kind: 'request' }, work);
};
