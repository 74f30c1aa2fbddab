/**
 * What the clients of a simulated cluster asked and were told, in the words of the table's model of linearizability.
 */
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
import type { Ending } from '../../../../src/checks/simulator/simulated-users.js';
import { isOutOfMemory } from '../../../../src/key-value/quota.js';
import { callOf, resultOf, textIn } from '../../../../src/key-value/recorded.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../src/spec/packet.js';
import type { Settlement } from '../../client/outcome.js';
import type { HostState } from '../../protocol/protocol.js';
import { executedIn, type KvChange, replyIn } from '../../refinement/history/history.js';
import { type Command, isTogether, type KeyCommand, type Outcome, partsOf, versionsIn } from '../../shared/commands.js';
import { type KvMessage, type Message, textOfSession } from '../../shared/messages.js';
import { isWrite } from '../../spec.js';

/** What else is known of a request. */
interface AskedWith {
  /** When it is given up; never by default. */
  readonly deadlineMs?: number;
  /** Of the ordered session that it is asked in. */
  readonly sequence?: Sequence | undefined;
}

/** The parts of a command that the table's model knows. It has no key versions: the spec judges those. */
const judgedPartsOf = (command: Command): readonly KeyCommand[] => {
  if (command.tag === 'version') return [];
  return partsOf(command).slice(isTogether(command) ? versionsIn(command).length : 0);
};

/** Of several commands at one moment. */
const tookPlace = (outcome: Outcome): boolean => outcome.tag === 'done' && outcome.done;

/**
 * What is known of each part of a command that had this outcome; `undefined`: it never took place, or need not have.
 * Of several at one moment the model judges each key for itself.
 */
const resultsOf = (command: Command, outcome: Outcome): readonly (Result | undefined)[] => {
  if (isOutOfMemory(command, outcome)) return [];
  if (!isTogether(command)) return outcome.tag === 'keys' ? [] : [resultOf(outcome)];
  const found = command.expected.map(({ value }) => (value === null ? null : textIn(value)));
  const made = command.commands.map((one) => (one.tag === 'set' && one.when === 'always' ? true : undefined));
  return tookPlace(outcome) ? [...found, ...made] : judgedPartsOf(command).map(() => undefined);
};

/** A part of a command. What is read along with writes is read once. */
const seen = (source: EndPoint, command: Command, part: KeyCommand): SeenOperation => ({
  ...{ source, call: callOf(part), looks: !isWrite(command) },
});

/** The requests under way of one ordered session and of those that follow it, in the order in which they were made. */
export class Sequence {
  readonly #underWay: CallId[] = [];

  asked(id: CallId): void {
    this.#underWay.push(id);
  }

  /** The end of a request; those that were to be executed before it, and have not ended. */
  ended(id: CallId): readonly CallId[] {
    const at = this.#underWay.indexOf(id);
    if (at < 0) return [];
    this.#underWay.splice(at, 1);
    return this.#underWay.slice(0, at);
  }
}

/** Records the requests of clients, and those of strangers, whose replies nobody sees. */
export class KvClientHistory implements ClientHistory<KvMessage, HostState> {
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
   * `lane`, which has nothing outstanding, sends `command` from `source` for the first time. In a `sequence` it may
   * take effect only behind what was asked there before. The search judges each key for itself, and an order between
   * keys is none of its words; but what was before a request that is answered has taken effect by then, and that each
   * operation can say for itself. What is returned takes the outcome.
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
    return (settlement, laterMs) => {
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
      // What ends with its session, or with its client, may be executed until its own time is over.
      this.#recorder.gaveUp(id, deadlineMs * 1e6);
      if (deadlineMs <= this.#nowMs) this.#effects.gaveUp(id);
      return 'unknown';
    }
    this.#recorder.failed(id);
    this.#effects.refused(id);
    // A command above the limits is never executed, and that is its answer.
    return tag === 'KeyTooLong' || tag === 'ValueTooLarge' ? 'answered' : 'not executed';
  }

  /** Somebody who ignores replies is about to send a request, once or often: it is executed once or never. */
  mayAsk(packet: Packet<Message<'request'>>, nowMs: number): void {
    this.#nowMs = nowMs;
    this.strangerSent(packet);
  }

  strangerSent({ source, message: m }: Packet<KvMessage>): void {
    if (m.tag !== 'request' || !isWrite(m.command)) return;
    // Sent again, it is still executed at most once.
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
    if (isOutOfMemory(command, outcome) || (isTogether(command) && !tookPlace(outcome))) return;
    const results = resultsOf(command, outcome);
    for (const [i, part] of judgedPartsOf(command).entries())
      this.#effects.executed(seen(source, command, part), results[i]);
  }

  spoil(): void {
    spoil(this.#recorder, 'table');
  }

  /**
   * Where all clocks run equally fast, what a client gave up happened before that, or never (README.md, "Why this is
   * safe"). Clocks of hosts that jump ahead make requests older, which does no harm.
   */
  judge(evenClocks: boolean): HistoryVerdict {
    for (const [id, place] of this.#effects.guesses(evenClocks)) this.#recorder.tookEffect(id, place);
    return judgeRecordedBy(tableModelOf(this.#valueBytesMax), this.#recorder, { inTime: evenClocks });
  }

  /** A call for each part; a lane of its own for each but the first, since they are under way together. */
  #call(source: EndPoint, lane: string, command: Command): readonly CallId[] {
    return judgedPartsOf(command).map((part, i) => {
      const id = this.#recorder.call(i === 0 ? lane : `${lane}+${i}`, callOf(part));
      this.#effects.asked(id, seen(source, command, part));
      return id;
    });
  }
}
