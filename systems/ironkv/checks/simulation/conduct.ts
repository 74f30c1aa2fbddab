/**
 * Host obligations: checks a host's counters, load reports and move rate (README.md, "What the host adds") by
 * recomputing them from its protocol steps.
 */
import type { Conduct, PassedStep } from '../../../../src/checks/simulator/checkers/conduct.js';
import type { Transition } from '../../../../src/refinement/host/transition.js';
import { type Check, holds, violated } from '../../../../src/spec/check.js';
import { E, O } from '../../../../src/spec/prelude.js';
import { type HostState, ironkvProtocol, versionOf } from '../../protocol/protocol.js';
import type { KvTypes } from '../../refinement/types.js';
import { isCommitted, isTogether, protocolVersionOf, textOfKey, versionsIn } from '../../shared/commands.js';
import { tickPeriodMs } from '../../shared/configuration.js';
import {
  type KvCounters,
  type KvMessage,
  type Message,
  type RangeStatus,
  textOfSession,
} from '../../shared/messages.js';
import { defaultSizes } from '../../shared/sizes.js';
import { isWrite } from '../../spec.js';

type Counter = keyof KvCounters;

/** Whether the host ignores the request, because it has not switched to its command's protocol version yet. */
const isEarly = (s: HostState, { command }: Message<'request'>): boolean => protocolVersionOf(command) > versionOf(s);

const counterOfRequest = (s: HostState, { session }: Message<'request'>, answer?: KvMessage): Counter | undefined => {
  if (answer === undefined) return s.sessions.has(textOfSession(session)) ? undefined : 'requestsUnannounced';
  if (answer.tag === 'redirect') return 'requestsRedirected';
  return answer.tag === 'refused' && !['TOO_LATE', 'PAUSED'].includes(answer.reason) ? 'requestsRefused' : undefined;
};

/** The counter that a step raises, if any. */
const counterOf = ({ before: s, after, step, sends }: Transition<KvTypes>): Counter | undefined => {
  const packet = ironkvProtocol.consumes(step);
  if (packet === undefined) return undefined;
  const { source, message: m } = packet;
  const answer = sends[0]?.message;
  if (m.tag === 'request') return isEarly(s, m) ? undefined : counterOfRequest(s, m, answer);
  if (m.tag === 'shard') {
    const isRefused = answer?.tag === 'shardReply' && !['moving', 'done'].includes(answer.verdict);
    return isRefused && s.shards.get(source)?.seqno !== m.seqno ? 'shardsRefused' : undefined;
  }
  if (['open', 'takeBack', 'member', 'statusRequest', 'upgrade'].includes(m.tag)) return undefined;
  // Use the new roster: the host that introduces a joining host is not an unauthorized sender.
  const sender = after.roster.hosts.findIndex(({ address }) => address === source);
  if (sender < 0) return 'strangers';
  if (m.tag !== 'deliver' || answer !== undefined) return undefined;
  return sender === s.index || s.peers.get(sender)?.received === m.seqno - 1 ? 'delegatesRefused' : undefined;
};

/** Whether a request counts as load: it is valid, its key is owned, and it is neither settled nor recorded. */
const isLoad = (s: HostState, { session, seqno, command }: Message<'request'>, answer?: KvMessage): boolean => {
  const known = s.sessions.get(textOfSession(session));
  if (answer === undefined) return known === undefined;
  if (answer.tag === 'refused')
    return ['SESSION_EXPIRED', 'TOO_LATE', 'OUT_OF_ORDER', 'PAUSED'].includes(answer.reason);
  return answer.tag === 'reply' && !(isWrite(command) && known?.records.some((r) => r.seqno === seqno) === true);
};

/** The keys that a request adds load to: its routing key, and the other keys of a successful multi-key command. */
const loadedKeys = ({ command }: Message<'request'>, answer?: KvMessage): readonly string[] => {
  if (command.tag === 'readAll' && answer?.tag === 'reply' && answer.outcome.tag === 'all')
    return [command, ...command.reads.slice(1)].map(({ key }) => textOfKey(key));
  const isDone = answer?.tag === 'reply' && isCommitted(answer.outcome);
  const further =
    isTogether(command) && isDone ? [...command.commands, ...command.expected, ...versionsIn(command)].slice(1) : [];
  return [command, ...further].map(({ key }) => textOfKey(key));
};

/**
 * Checks a range's reported load against `asked`, the keys requested in the last period. `isExact` means that the
 * host's sample had room for every request, so the counts must match exactly.
 */
const loadDefect = ({ lo, hi, load }: RangeStatus, asked: readonly string[], isExact: boolean): string | undefined => {
  if (load === null) return undefined;
  const ends = [...load.cuts, { key: hi, below: load.requests }];
  let [from, before] = [textOfKey(lo), 0];
  for (const { key, below } of ends) {
    const to = key === null ? null : textOfKey(key);
    if ((to !== null && to <= from) || below < before) return 'the split points are not ascending within the range';
    const part = asked.filter((text) => from <= text && (to === null || text < to));
    const isOff =
      isExact || part.length === 0 || part.length === asked.length
        ? below - before !== part.length
        : below > asked.length;
    if (isOff) return `${part.length} requests are reported as ${below - before}`;
    if (isExact && part.length > Math.max(8, Math.ceil(asked.length / 16)) && new Set(part).size > 1)
      return `${part.length} requests for several keys are not split`;
    [from, before] = [to ?? '', below];
  }
  return undefined;
};

const canSendPiece = (s: HostState, nowMs: number): boolean =>
  s.moves.some((_, position) =>
    ['delegate', 'inform'].some((action) => {
      const step = ironkvProtocol.stepOf(action, undefined, nowMs, position);
      return step !== undefined && O.isSome(ironkvProtocol.step(s, step));
    }),
  );

/** The expected counters, loads and timers of one process. */
class Books {
  readonly #counts = new Map<string, number>();
  /** The keys that were asked for, by period. */
  readonly #asked = new Map<number, string[]>();
  #restEndMs = 0;

  judge({ transitions, state, nowMs, wakeAtMs }: PassedStep<KvTypes>): Check {
    for (const transition of transitions) {
      const check = this.#enter(transition, nowMs);
      if (E.isLeft(check)) return check;
    }
    if (versionOf(state) >= 2 && state.ends.size > 0 && (state.seenMs !== nowMs || wakeAtMs > nowMs + tickPeriodMs))
      return violated('POLICY_BROKEN', 'a host with TTLs ends each step with a tick, and wakes for the next', {
        seenMs: state.seenMs,
        nowMs,
        wakeAtMs: `${wakeAtMs}`,
      });
    const dueMs = Math.max(nowMs, this.#restEndMs);
    if (wakeAtMs <= dueMs || !canSendPiece(state, nowMs)) return holds;
    return violated('POLICY_BROKEN', 'a host wakes for the next piece of a move', { dueMs, wakeAtMs: `${wakeAtMs}` });
  }

  #enter(transition: Transition<KvTypes>, nowMs: number): Check {
    const { before, step, sends } = transition;
    const { loadPeriodMs, delegateRestMs } = before.constants.configuration.parameters;
    const period = Math.floor(nowMs / loadPeriodMs);
    const answer = sends[0]?.message;
    const counter = counterOf(transition);
    if (counter !== undefined) this.#counts.set(counter, (this.#counts.get(counter) ?? 0) + 1);
    if (
      step.tag === 'request' &&
      !isEarly(before, step.packet.message) &&
      isLoad(before, step.packet.message, answer)
    ) {
      const asked = this.#asked.get(period) ?? [];
      asked.push(...loadedKeys(step.packet.message, answer));
      this.#asked.set(period, asked);
    }
    if (step.tag === 'delegate' || step.tag === 'inform') this.#restEndMs = nowMs + delegateRestMs;
    return answer?.tag === 'status' && answer.snapshot === undefined
      ? this.#isTrue(answer, before, this.#asked.get(period - 1) ?? [])
      : holds;
  }

  #isTrue({ counters, ranges }: Message<'status'>, s: HostState, asked: readonly string[]): Check {
    for (const [counter, told] of Object.entries(counters)) {
      const counted = this.#counts.get(counter) ?? 0;
      if (told !== counted) return violated('TOLD_WRONG', 'a host counts what it refuses', { counter, told, counted });
    }
    const { sampleMax } = { ...defaultSizes, ...s.constants.configuration.sizes };
    for (const range of ranges) {
      const why = loadDefect(range, asked, asked.length <= sampleMax);
      if (why !== undefined)
        return violated('TOLD_WRONG', 'the reported load of a range matches its requests', { why, range });
    }
    return holds;
  }
}

/** The obligations of IronKV's host code beyond its protocol. */
export const ironkvObligations: Conduct<KvTypes> = () => {
  const books = new Books();
  return (step) => books.judge(step);
};
