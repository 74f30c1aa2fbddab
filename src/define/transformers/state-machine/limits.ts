/** How the transformers of a state machine keep a service within its limits, and confirm results. */

import { asOneRequest } from '../../../platform/signals.js';
import { isStackOverflow } from '../../../protocol/purity/call-stack.js';
import { seekingHiddenWrites } from '../../../protocol/purity/hidden-writes.js';
import { reloading } from '../../../protocol/purity/reloaded.js';
import { growthOf } from '../../../protocol/values/footprint.js';
import { joinPiece, pieceOf } from '../../../protocol/values/pieces.js';
import { type AbortCause, abortCauses, type Rehearser } from '../../../refinement/call-limiter.js';
import type { Tagged } from '../../../refinement/cluster/cluster.js';
import type { Versions } from '../../../refinement/definition.js';
import type { RunningService } from '../../../refinement/running-service.js';
import { equalValues } from '../../../refinement/values/index.js';
import {
  abortFailure,
  type Definition,
  execute,
  ignoredWriteFailure,
  overflowFailure,
} from '../../../services/definition.js';
import { reportFailure, reportResult } from '../../../services/failures.js';
import { failure, jsonOf } from '../../../services/language.js';
import { bytesOf, requestIn, textOf } from '../../../services/machine.js';
import { failsAlone, nondeterminismFailure } from '../../../services/nondeterminism.js';
import type { Packet } from '../../../spec/packet.js';
import { E } from '../../../spec/prelude.js';
import {
  configured,
  confirmingVersion,
  drainingFactor,
  historyInput,
  limitVersions,
  namesAborts,
  outOfMemory,
  tryRequest,
  type Usage,
  underVersion,
  withHistorySetting,
} from '../service-limits.js';
import type { StateMachine } from '../state-machine.js';
import {
  type Comparing,
  comparingBytes,
  comparingService,
  historyAfter,
  type Outcome,
  outcomeDigest,
} from './results.js';

export interface MachineRequest {
  readonly tag: 'request';
  readonly seqno: number;
  readonly body: Uint8Array;
}

interface Limited<A> {
  readonly state: A;
  readonly reply: Uint8Array;
  readonly usage: Usage;
}

/** What protocol versions add to a state machine. A plain one has no quota and no screening. */
export interface MachineLimits<A> {
  /** The usage after a request from `versionSource`, whose seqno is the `input`. Such a request gets no reply. */
  configured(usage: Usage | undefined, state: A, input: number): Usage | undefined;
  /** Replaces the machine's `apply` once there is a usage. */
  apply(usage: Usage, state: A, request: Uint8Array, timeMs: number): Limited<A>;
  /** `RunningService.screen`, for the node that orders requests. */
  screen<M extends Tagged>(state: A, packet: Packet<M>, rehearser?: Rehearser): Packet<M> | undefined;
  versions<S, M>(
    usageOf: (state: S) => Usage | undefined,
    runningService: (state: S) => RunningService<M | MachineRequest>,
  ): Versions<unknown, S, M | MachineRequest>;
  /** The first protocol version in which replicas confirm results. */
  readonly confirmedSince: number;
  readonly historyInput: typeof historyInput;
  /** The digest of one request's result. */
  digestOf(outcome: Outcome): number;
  /** The reply to a request that was dropped because replicas computed different results, if the machine has errors. */
  readonly differenceReply?: Uint8Array;
  readonly piece: typeof pieceOf;
  readonly join: typeof joinPiece;
}

/** Precedes the name of a request that failed its screening. No valid request starts with it. */
const overflowMark = '!';

/** The same for an ignored write. Release 0.4.0 refuses it as an unknown request, which changes nothing either. */
const writeMark = '!in-place:';

/** The same for an abort. Earlier protocol versions refuse it as an unknown request. */
const abortMark = (cause: AbortCause): string => `!aborted-${cause}:`;

const passedMax = 4096;

const screenOf = (service: Definition): MachineLimits<unknown>['screen'] => {
  // A slow request is retried while it executes, and trying every copy would slow it further.
  const passed = new Map<string, number>();
  return (state, packet, rehearser) => {
    if (packet.message.tag !== 'request') return undefined;
    const { seqno, body } = packet.message as Tagged as MachineRequest;
    if (passed.get(packet.source) === seqno) return undefined;
    const request = requestIn(service.language, body);
    if (E.isLeft(request)) return undefined;
    const { tag } = request.right;
    const replaced = (mark: string): typeof packet => ({
      ...packet,
      message: { ...packet.message, body: bytesOf(mark + tag) },
    });
    const trial = tryRequest(rehearser, tag, body, () => execute(service, state, request.right, { isRehearsal: true }));
    if (E.isLeft(trial)) return replaced(abortMark(trial.left));
    const tried = trial.right;
    const hasWritten = E.isRight(tried) && equalValues(tried.right.reply, ignoredWriteFailure(request.right.tag));
    if (E.isLeft(tried) || !(hasWritten || isStackOverflow(tried.right.thrown))) {
      if (passed.size === passedMax) passed.clear();
      passed.set(packet.source, seqno);
      return undefined;
    }
    reportFailure(service.name, request.right.tag, tried.right);
    return replaced(hasWritten ? writeMark : overflowMark);
  };
};

type LimitedApply<A> = MachineLimits<A>['apply'];

/** The parts that confirm the results of `apply`. */
const confirming = <A>(
  comparing: Comparing,
  apply: LimitedApply<A>,
): Pick<MachineLimits<A>, 'apply' | 'historyInput' | 'digestOf'> => ({
  apply: (usage, before, request, timeMs) => {
    const limited = asOneRequest(() => apply(usage, before, request, timeMs));
    if (usage.history === undefined) return limited;
    const history = historyAfter(usage.history, comparing, { ...limited, before, request });
    return history === usage.history ? limited : { ...limited, usage: { ...limited.usage, history } };
  },
  historyInput,
  digestOf: (outcome) => outcomeDigest(comparing, outcome),
});

const withinLimits =
  <A>(service: Definition, machine: StateMachine<A>): LimitedApply<A> =>
  (usage, before, request, timeMs) => {
    const refused = (name: string, reply: unknown): Limited<A> => {
      if (service.requests.has(name)) reportResult(name, reply);
      return { state: before, reply: bytesOf(jsonOf(reply)), usage };
    };
    const marked = request[0] === overflowMark.charCodeAt(0) ? textOf(request).slice(1) : '';
    if (service.requests.has(marked)) return refused(marked, overflowFailure(marked));
    if (marked !== '' && textOf(request).startsWith(writeMark)) {
      const name = textOf(request).slice(writeMark.length);
      return refused(name, ignoredWriteFailure(name));
    }
    const cause =
      marked !== '' && namesAborts(usage) && abortCauses.find((one) => textOf(request).startsWith(abortMark(one)));
    if (cause) {
      const name = textOf(request).slice(abortMark(cause).length);
      return refused(name, abortFailure(name, cause));
    }
    let applied: Omit<Limited<A>, 'usage'>;
    try {
      applied = underVersion(usage, () => machine.apply(before, request, timeMs));
    } catch (error) {
      const parsed = requestIn(service.language, request);
      if (!failsAlone(error, 'apply') || !namesAborts(usage) || E.isLeft(parsed)) throw error;
      return refused(parsed.right.tag, nondeterminismFailure(service.name, parsed.right.tag, error));
    }
    const { state, reply } = applied;
    const { limitBytes, usedBytes = 0 } = usage;
    if (limitBytes === undefined || state === before) return { state, reply, usage };
    const { bytes, entries } = growthOf(before, state);
    if (bytes > 0 && usedBytes + bytes > limitBytes * (entries > 0 ? 1 : drainingFactor))
      return refused(textOf(request).split(' ', 1).join(), outOfMemory);
    return { state, reply, usage: { ...usage, usedBytes: usedBytes + bytes } };
  };

const inputOf = (seqno: number): MachineRequest => ({ tag: 'request', seqno, body: new Uint8Array() });

const differenceReply = bytesOf(
  jsonOf(
    failure(
      'the primary and the backup computed different results, so nothing was changed: run the same code and Node.js on both',
    ),
  ),
);

/** The limits of `service`, which `machine` executes. */
export const machineLimits = <A>(service: Definition, machine: StateMachine<A>): MachineLimits<A> => ({
  ...confirming(comparingService(service), withinLimits(service, machine)),
  configured,
  screen: screenOf(service),
  versions: (usageOf, runningService) => limitVersions(inputOf, usageOf, runningService),
  confirmedSince: confirmingVersion,
  differenceReply,
  piece: pieceOf,
  join: joinPiece,
});

/** The protocol version from which a plain state machine has a usage, and replicas confirm its results. */
const plainConfirmingVersion = 2;
/** From this version on, a plain state machine sees only what a reload would give it. */
const plainReloadsVersion = 3;
const plainLatestVersion = 3;

/** The same parts for a plain state machine. */
export const plainLimits = <A>(machine: StateMachine<A>): MachineLimits<A> => ({
  ...confirming<A>(comparingBytes, (usage, before, request, timeMs) => {
    const underRules = (usage.version ?? 0) >= plainReloadsVersion ? reloading : seekingHiddenWrites;
    const { state, reply } = underRules(() => machine.apply(before, request, timeMs));
    return { state, reply, usage };
  }),
  configured: (usage, state, input) => {
    if (input === plainLatestVersion) return { ...usage, version: plainLatestVersion };
    if (usage !== undefined) return withHistorySetting(usage, state, input) ?? usage;
    return input === plainConfirmingVersion ? {} : undefined;
  },
  screen: () => undefined,
  versions: (usageOf) => ({
    current: plainLatestVersion,
    earlier: { 1: {}, 2: {} },
    inGroups: { startVersion: 1 },
    switchover: {
      message: inputOf,
      skipsVersions: true,
      active: (state) => (usageOf(state) === undefined ? 1 : (usageOf(state)?.version ?? plainConfirmingVersion)),
    },
  }),
  confirmedSince: plainConfirmingVersion,
  piece: pieceOf,
  join: joinPiece,
});

/** A state machine, which has limits unless it is `unchecked`. */
export type LimitedMachine<A> = StateMachine<A> & { readonly serviceLimits?: MachineLimits<A> };
