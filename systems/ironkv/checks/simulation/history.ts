/** Records the calls and results of simulated clients for the `table` linearizability model. */
import { areCostly } from '../../../../src/checks/key-value/costly.js';
import { callOf, resultOf, textIn } from '../../../../src/checks/key-value/recorded.js';
import {
  type Call,
  type CallId,
  EffectGuesses,
  HistoryRecorder,
  type HistoryVerdict,
  judgeRecordedBy,
  type Result,
  type SeenOperation,
  spoil,
  tableModelOf,
} from '../../../../src/checks/linearizability/index.js';
import type { ClientHistory } from '../../../../src/checks/simulator/simulated-system.js';
import type { Ending } from '../../../../src/checks/simulator/users/simulated-users.js';
import { isOutOfMemory } from '../../../../src/key-value/quota.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { Settlement } from '../../client/outcome.js';
import type { HostState } from '../../protocol/protocol.js';
import { executedIn, type KvChange, replyIn } from '../../refinement/history/history.js';
import {
  type Command,
  isCommitted,
  isTogether,
  type KeyCommand,
  type Outcome,
  partsOf,
  versionsIn,
} from '../../shared/commands.js';
import { type KvMessage, type Message, textOfSession } from '../../shared/messages.js';
import { isWrite } from '../../spec.js';

/** The optional details of a request. */
interface AskedWith {
  /** When the client gives up; never by default. */
  readonly deadlineMs?: number;
  /** The sequence of its ordered session. */
  readonly sequence?: Sequence | undefined;
}

/**
 * The single-key parts of a command that the linearizability model checks. That model has no key versions, so those are
 * left to the spec.
 */
const judgedPartsOf = (command: Command): readonly KeyCommand[] => {
  if (command.tag === 'version' || (isTogether(command) && areCostly(command.commands))) return [];
  return partsOf(command).slice(isTogether(command) ? versionsIn(command).length : 0);
};

/**
 * The result of each part of a command, or `undefined` if the part did not take effect or need not have. The model
 * checks each key of a transaction separately.
 */
const resultsOf = (command: Command, outcome: Outcome): readonly (Result | undefined)[] => {
  if (isOutOfMemory(command, outcome)) return [];
  // The history's model has only whole values. The model of the replies checks a range.
  if (outcome.tag === 'all')
    return outcome.outcomes.map((one, i) => ('range' in (partsOf(command)[i] ?? {}) ? undefined : resultOf(one)));
  if (!isTogether(command)) return outcome.tag === 'keys' || command.tag === 'readAll' ? [] : [resultOf(outcome)];
  const found = command.expected.map(({ value }) => (value === null ? null : textIn(value)));
  const made = command.commands.map((one) => (one.tag === 'set' && one.when === 'always' ? true : undefined));
  return isCommitted(outcome) ? [...found, ...made] : judgedPartsOf(command).map(() => undefined);
};

/**
 * Describes one single-key part of a command. Only a plain read is marked as repeatable (`looks`), because a read
 * inside a transaction executes at most once.
 */
const seen = (source: EndPoint, command: Command, part: KeyCommand): SeenOperation => ({
  ...{ source, call: callOf(part), looks: !isWrite(command) },
});

/** The in-flight requests of an ordered session and its successors, in submission order. */
export class Sequence {
  readonly #inFlight: CallId[] = [];

  asked(id: CallId): void {
    this.#inFlight.push(id);
  }

  /** Removes a finished request, and returns the earlier ones that are still in flight. */
  ended(id: CallId): readonly CallId[] {
    const at = this.#inFlight.indexOf(id);
    if (at < 0) return [];
    this.#inFlight.splice(at, 1);
    return this.#inFlight.slice(0, at);
  }
}

/** Records the requests of clients, and those of unauthorized senders, whose replies are not observed. */
export class KvClientHistory implements ClientHistory<KvMessage, HostState> {
  /** Called with each write. It returns the function to call if the client reports that it was not executed. */
  onWrite: ((client: EndPoint, command: Command) => () => void) | undefined;
  readonly #valueBytesMax: number;
  readonly #recorder: HistoryRecorder<Call, Result>;
  readonly #strangers = new Set<string>();
  readonly #effects = new EffectGuesses();
  #nowMs = 0;

  constructor(valueBytesMax: number) {
    this.#valueBytesMax = valueBytesMax;
    this.#recorder = new HistoryRecorder(() => this.#nowMs * 1e6);
  }

  /**
   * Records that a client at `source` issues `command`, and returns a function that records the result. `lane` names
   * the caller in the history, and must have no other call in flight. In a `sequence`, a request may take effect only
   * after the earlier ones. The linearizability search checks each key separately, so it cannot express an order across
   * keys. Instead, a reply marks all earlier requests as having taken effect by then.
   */
  asked(
    source: EndPoint,
    lane: string,
    command: Command,
    nowMs: number,
    { deadlineMs = Infinity, sequence }: AskedWith = {},
  ): (settlement: Settlement, nowMs: number) => Ending {
    this.#nowMs = nowMs;
    const ids = this.#call(source, lane, command);
    for (const id of ids) sequence?.asked(id);
    const notExecuted = isWrite(command) ? this.onWrite?.(source, command) : undefined;
    return (settlement, laterMs) => {
      if (settlement.tag === 'failed' && settlement.error.known === 'not executed') notExecuted?.();
      this.#nowMs = laterMs;
      const results = settlement.tag === 'outcome' ? resultsOf(command, settlement.outcome) : [];
      const endings = ids.map((id, i) => this.#ended(id, settlement, { result: results[i], deadlineMs, sequence }));
      return endings[0] ?? 'answered';
    };
  }

  #ended(
    id: CallId,
    settlement: Settlement,
    { result, deadlineMs, sequence }: { readonly result: Result | undefined } & Required<AskedWith>,
  ): Ending {
    const before = sequence?.ended(id) ?? [];
    if (settlement.tag === 'outcome') {
      if (result === undefined) {
        this.#recorder.failed(id);
        this.#effects.refused(id);
      } else {
        this.#recorder.returned(id, result);
        this.#effects.answered(id, result);
      }
      for (const one of before) this.#recorder.tookEffectByNow(one);
      return 'answered';
    }
    const { known, tag } = settlement.error;
    if (known === 'unknown') {
      // A request that ends with its session or client may still execute until its deadline.
      this.#recorder.gaveUp(id, deadlineMs * 1e6);
      if (deadlineMs <= this.#nowMs) this.#effects.gaveUp(id);
      return 'unknown';
    }
    this.#recorder.failed(id);
    this.#effects.refused(id);
    // An oversized command can never execute, so its refusal counts as an answer.
    return tag === 'KeyTooLong' || tag === 'ValueTooLarge' ? 'answered' : 'not executed';
  }

  /** Records a request from a client that ignores replies. However often it is sent, it executes at most once. */
  mayAsk(packet: Packet<Message<'request'>>, nowMs: number): void {
    this.#nowMs = nowMs;
    this.strangerSent(packet);
  }

  strangerSent({ source, message: m }: Packet<KvMessage>): void {
    if (m.tag !== 'request' || !isWrite(m.command)) return;
    // A repeated write still executes at most once, so record it once.
    const calls = judgedPartsOf(m.command).map(callOf);
    const request = `${source} ${textOfSession(m.session)}#${m.seqno} ${JSON.stringify(calls)}`;
    if (this.#strangers.has(request)) return;
    this.#strangers.add(request);
    this.#call(source, request, m.command);
  }

  handled(change: KvChange): void {
    const request = executedIn(change);
    const outcome = replyIn(change)?.outcome;
    if (request === undefined || outcome === undefined) return;
    const { source, message } = request;
    const { command } = message;
    if (isOutOfMemory(command, outcome) || (isTogether(command) && !isCommitted(outcome))) return;
    if (command.tag === 'readAll' && outcome.tag === 'failed') return;
    const results = resultsOf(command, outcome);
    for (const [i, part] of judgedPartsOf(command).entries())
      this.#effects.executed(seen(source, command, part), results[i]);
  }

  spoil(): void {
    spoil(this.#recorder, 'table');
  }

  /**
   * With `evenClocks`, all clocks run at the same rate, so an abandoned request took effect before its deadline or
   * never (README.md, "Why this is safe"). A host clock that jumps ahead only makes requests expire sooner.
   */
  judge(evenClocks: boolean): HistoryVerdict {
    for (const [id, place] of this.#effects.guesses(evenClocks)) this.#recorder.tookEffect(id, place);
    return judgeRecordedBy(tableModelOf(this.#valueBytesMax), this.#recorder, { inTime: evenClocks });
  }

  /** Records one call per part. Each needs its own lane, because they are concurrent. */
  #call(source: EndPoint, lane: string, command: Command): readonly CallId[] {
    return judgedPartsOf(command).map((part, i) => {
      const id = this.#recorder.call(i === 0 ? lane : `${lane}+${i}`, callOf(part));
      this.#effects.asked(id, seen(source, command, part));
      return id;
    });
  }
}
