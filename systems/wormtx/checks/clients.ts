/** A simulated program that uses the real client, and a check of the outcomes that the client reports. */
import {
  type ClientHistory,
  type ClientIo,
  type ClientProgram,
  DrivenClients,
  type HistoryVerdict,
  type Packet,
  type Random,
} from '../../../src/checks/index.js';
import { E } from '../../../src/protocol/index.js';
import { TxCore, type TxOutcome, type TxRequest } from '../client-core.js';
import { type Changes, type Configuration, type Message, variantOf } from '../shared.js';

/** The time after which simulated clients repeat a message. */
export const retryMs = 80;

/** A deposit or a transfer among a few contended accounts. */
export const drawChanges = (random: Random, { roles }: Configuration): Changes => {
  const change = (amount: number): Changes[number] => ({
    store: random.int(0, roles.manager.length - 1),
    account: random.pick(['a', 'b']),
    amount,
  });
  const amount = random.int(1, 5);
  return random.chance(0.4) ? [change(2 * amount)] : [change(-amount), change(amount)];
};

const decisionKey = (tx: number, changes: Changes, is: string): string =>
  [tx, is, ...changes.map(({ store, account, amount }) => `${store}/${account} ${amount}`)].join();

/** Compares what clients report with their packets. The spec checks those packets against the decisions. */
export class TxHistory implements ClientHistory<Message> {
  /** The numbers under which each request was sent. A request is known by the identity of its changes. */
  readonly #numbers = new Map<Changes, Set<number>>();
  readonly #reports = new Map<Changes, string>();
  readonly #decisions = new Set<string>();

  /** A client has sent or received `m`. */
  observe(m: Message): void {
    if (m.tag === 'commit') this.#numbers.set(m.changes, new Set(this.#numbers.get(m.changes)).add(m.tx));
    if (m.tag === 'outcome') this.#decisions.add(decisionKey(m.tx, m.changes, m.is));
  }

  reported(changes: Changes, outcome: TxOutcome): void {
    this.#reports.set(changes, E.isRight(outcome) ? String(outcome.right) : outcome.left.known);
  }

  /** Other senders' transactions do not change what a client must report. */
  strangerSent(): void {}

  spoil(): void {
    this.reported([], E.right('committed'));
  }

  judge(): HistoryVerdict {
    for (const [changes, report] of this.#reports) {
      const numbers = [...(this.#numbers.get(changes) ?? [])];
      const isDecided = numbers.some((tx) => this.#decisions.has(decisionKey(tx, changes, report)));
      const isTrue = report === 'not executed' ? numbers.length === 0 : report === 'unknown' || isDecided;
      if (isTrue && numbers.length <= 1) continue;
      const rule = 'a client submits a transaction under one number, and reports its decision';
      return { answer: 'not', violation: { code: 'NOT_LINEARIZABLE', rule, evidence: { changes, numbers, report } } };
    }
    return { answer: 'linearizable', isEmpty: [...this.#reports.values()].every((report) => report === 'unknown') };
  }
}

/** Keeps one or two requests in flight on a `TxCore`. */
export class ClientUser implements ClientProgram<Message> {
  /** The transactions that a manager has answered. */
  answered = 0;
  stopped = false;
  readonly #constants: Configuration;
  readonly #history: TxHistory;
  #driven: DrivenClients<Message> | undefined;

  constructor(constants: Configuration, history: TxHistory) {
    this.#constants = constants;
    this.#history = history;
  }

  start(io: ClientIo<Message>): void {
    const { random } = io;
    const managers = this.#constants.roles.manager;
    const requests = new Map<number, TxRequest>();
    const ask = (): void => {
      if (this.stopped) return;
      const request: TxRequest = random.chance(0.2)
        ? { op: 'balance', store: random.int(0, managers.length - 1), account: 'a' }
        : { op: 'transact', changes: drawChanges(random, this.#constants) };
      requests.set(core.request(io.nowMs(), request, random.chance(0.1) ? random.int(1, 40) : 2000), request);
      this.#driven?.wake(core);
    };
    const core = new TxCore(
      {
        send: (targets, message) => {
          this.#history.observe(message);
          return targets.every((target) => io.send(target, message));
        },
        settled: (id, outcome) => {
          const request = requests.get(id);
          io.after(random.int(1, 20), ask);
          if (request?.op !== 'transact') return;
          this.#history.reported(request.changes, outcome);
          if (E.isRight(outcome) || outcome.left.tag === 'Forgotten') this.answered++;
        },
      },
      { managers, tellsAll: variantOf(this.#constants) === 'F', nonceBase: random.int(0, 1000), retryMs },
    );
    this.#driven = new DrivenClients(io, () => [core]);
    for (let i = random.int(1, 2); i > 0; i--) io.after(random.int(10, retryMs), ask);
  }

  receive(packet: Packet<Message>): void {
    if (this.#constants.roles.manager.includes(packet.source)) this.#history.observe(packet.message);
    this.#driven?.receive(packet);
  }
}
