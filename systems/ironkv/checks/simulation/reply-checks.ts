/** Adds the checks of whole replies and reported outcomes to a simulated cluster. */
import { isBeyondBudget } from '../../../../src/checks/key-value/costly.js';
import { entriesOf, latin1, liveIn, TableModel } from '../../../../src/checks/key-value/model.js';
import { OutcomeLedger } from '../../../../src/checks/key-value/outcome-ledger.js';
import { type ReplyCheck, withReplyCheck } from '../../../../src/checks/key-value/reply-check.js';
import type { SimulatedCluster } from '../../../../src/checks/simulator/simulated-system.js';
import { isOverBudget, overBudget } from '../../../../src/key-value/budget.js';
import { isOutOfMemory } from '../../../../src/key-value/quota.js';
import { codecOf } from '../../../../src/network/codec/message-codec.js';
import { equalValues } from '../../../../src/refinement/values/index.js';
import type { Violation } from '../../../../src/spec/check.js';
import type { HostState } from '../../protocol/protocol.js';
import { executedIn, type KvChange, replyIn } from '../../refinement/history/history.js';
import type { KvTypes } from '../../refinement/types.js';
import {
  budgetVersion,
  type Command,
  commandSchema,
  isRead,
  isTogether,
  type Outcome,
  partsOf,
  type ValueOutcome,
  versionsIn,
} from '../../shared/commands.js';
import type { KvMessage } from '../../shared/messages.js';
import type { KvClientHistory } from './history.js';

const commandCodec = codecOf(commandSchema);

/**
 * The outcome that the key-value model expects. Whatever depends on the host is taken from the actual outcome, `found`,
 * and left to the spec: quota failures, ownership, size limits, version numbers, and where a scan's page ends.
 */
const expectedOf = (
  table: TableModel,
  command: Command,
  found: Outcome,
  { watched, ends, protocolVersion = 1 }: HostState,
): Outcome => {
  if (command.tag === 'version' || isOutOfMemory(command, found)) return found;
  if (command.tag === 'keys') {
    const next = found.tag === 'keys' ? found.next : null;
    const page = [...table.entries.keys()].filter((key) => next === null || key < latin1(next));
    return { tag: 'keys', keys: page.map((key) => Buffer.from(key, 'latin1')), next };
  }
  if (command.tag !== 'readAll' && !isTogether(command)) return table.execute(command);
  if (found.tag === 'failed' && found.error === 'KEYS_APART') return found;
  if (command.tag === 'readAll') {
    const outcomes = command.reads.map((read) => table.execute(read) as ValueOutcome);
    return found.tag === 'failed' ? found : { tag: 'all', outcomes };
  }
  const versionAt = (key: string) =>
    ends.has(key) && !table.entries.has(key) ? undefined : watched?.versions.get(key);
  const isCurrent = versionsIn(command).every(({ key, version }) => versionAt(latin1(key)) === version);
  const done = isCurrent && command.expected.every((one) => table.holds(one));
  const earlier = new Map(table.entries);
  const work = table.executeAll(done ? command.commands : []);
  if (protocolVersion < budgetVersion || !isBeyondBudget(work, isOverBudget(command, found))) {
    if (!done || command.tag !== 'togetherCounted') return { tag: 'done', done };
    return { tag: 'number', number: work.outcomes.filter((part) => part.tag === 'done' && part.done).length };
  }
  table.entries = earlier;
  return overBudget;
};

/**
 * Compares each executed command with an independent key-value model. The protocol, the spec and the gateway share one
 * implementation of the commands, so comparing them with each other would miss a bug in it.
 */
class ExecutionCheck implements ReplyCheck<HostState, KvMessage> {
  readonly ledger = new OutcomeLedger();
  #violation: Violation | undefined;
  #compared = 0;

  readonly selfTests = {
    ...this.ledger.selfTests,
    'a reply that differs from the key-value model': (): void => {
      const command = { tag: 'length', key: Uint8Array.of(0) } as const;
      this.#compare(command, 0, { tag: 'length', length: 1 }, new TableModel(new Map(), 0, 1).execute(command));
    },
  };

  handled(change: KvChange): void {
    const [request, reply, { before, after }] = [executedIn(change), replyIn(change), change];
    if (!request || !reply || !before || !after) return;
    const { command } = request.message;
    if (!isRead(command)) this.ledger.executed(request.source, commandCodec.encode(command));
    const timeMs = reply.time - (before.pausedMs ?? 0);
    const named = partsOf(command).map(({ key }) => latin1(key));
    const keys = command.tag === 'keys' ? [...before.table.keysFrom(latin1(command.key))] : named;
    const { valueBytesMax } = before.constants.configuration.parameters;
    const table = new TableModel(entriesOf(keys, before.table, before.ends), timeMs, valueBytesMax);
    const expected = [expectedOf(table, command, reply.outcome, before), liveIn(table.entries, timeMs)];
    const found = [reply.outcome, liveIn(entriesOf(keys, after.table, after.ends), timeMs)];
    this.#compare(command, timeMs, found, expected);
  }

  #compare(command: Command, timeMs: number, found: unknown, expected: unknown): void {
    this.#compared++;
    if (equalValues(found, expected)) return;
    const rule = 'a command has the reply and the effect of the key-value model';
    this.#violation ??= { code: 'NOT_LINEARIZABLE', rule, evidence: { command, timeMs, found, expected } };
  }

  judge(): Violation | undefined {
    return this.#violation ?? this.ledger.judge();
  }

  counts(): Readonly<Record<string, number>> {
    return { 'reply compared with the key-value model': this.#compared, ...this.ledger.counts() };
  }
}

/** Adds these checks to `cluster`. `history` must be the history that its clients record to. */
export const withReplyChecks = (cluster: SimulatedCluster<KvTypes>, history: KvClientHistory): typeof cluster => {
  const check = new ExecutionCheck();
  history.onWrite = (client, command) => check.ledger.asked(client, commandCodec.encode(command));
  return withReplyCheck(cluster, check);
};
