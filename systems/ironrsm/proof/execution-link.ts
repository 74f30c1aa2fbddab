/**
 * Maps execution, state transfer and replies to the actions of Execution.tla. In that module, the application is a
 * lookup table of the results from the first replica to execute each slot. The link therefore checks which requests
 * run, but not whether the application's results are correct.
 */
import type { Budget } from '../../../src/key-value/budget.js';
import type { Transition } from '../../../src/refinement/host/transition.js';
import { batchIn, ran } from '../../../src/replication/protocol/machine.js';
import { isPostponed } from '../../../src/replication/shared/budgets.js';
import type { LinkedRun, ModuleRun } from '../../../src/tla/index.js';
import type { Replica } from '../protocol/protocol.js';
import type { RsmTypes } from '../refinement/types.js';
import { digestOf, type ExecuteRequest, parted } from '../shared/messages.js';

type Step = Transition<RsmTypes>;

interface ModuleRequest {
  readonly session: number;
  readonly seq: number;
  readonly floor: number;
  readonly op: string;
}

/** One position of a batch, and how often the protocol executed it. */
interface Item {
  readonly request: ModuleRequest;
  readonly executions: number;
  /** Empty if the request got no reply. */
  readonly result: string;
}

/** An executed batch, and the sessions that ended with it. */
interface Slot {
  readonly val: string;
  readonly items: readonly Item[];
  readonly ended: readonly number[];
}

const nameOf = (bytes: Uint8Array): string => Buffer.from(digestOf(bytes)).toString('hex');

const requestOf = ({ session, seqno, floor, value }: Omit<ExecuteRequest, 'tag' | 'client'>): ModuleRequest => ({
  session,
  seq: seqno,
  floor,
  op: nameOf(value),
});

/** A placeholder for a batch's timestamp, and for every request that runs no client operation. */
const internal: Item = { request: { session: 0, seq: 0, floor: 0, op: 'internal' }, executions: 1, result: '' };

const batchExecutedIn = ({ step, before }: Step): Uint8Array | undefined =>
  step.tag === 'execute' ? before.executor.decided?.batch : undefined;

const requestReceivedIn = ({ step }: Step): ModuleRequest | undefined =>
  'packet' in step && step.packet.message.tag === 'request' ? requestOf(step.packet.message) : undefined;

/** A crash may erase the steps that received these requests, after their proposal has left as an early request. */
const requestsProposedEarlyIn = ({ before, after, sends }: Step): readonly ModuleRequest[] =>
  (before === after ? sends : [])
    .flatMap(({ message }) => (message.tag === '2a' ? batchIn(message.batch).requests : []))
    .flatMap((request) => (request.tag === 'execute' ? [requestOf(request)] : []));

/** A step executes a whole batch, so the effect of one request is the difference between two of its prefixes. */
const itemsOf = ({ constants: { configuration }, executor }: Replica, bytes: Uint8Array): Item[] => {
  const batch = batchIn(bytes);
  const prefixes = Array.from({ length: batch.requests.length + 1 }, (_, length) => {
    const budgets: (Budget | undefined)[] = [];
    const apply: typeof configuration.app.apply = (...args) => {
      budgets.push(args[3]);
      return configuration.app.apply(...args);
    };
    const counting = { ...configuration, app: { ...configuration.app, apply } };
    const prefix = { ...batch, requests: batch.requests.slice(0, length) };
    const { machine, answers } = ran(counting, executor.machine, executor.opsComplete, prefix);
    // The attempt of a postponed request is undone.
    const calls = budgets.filter((budget) => budget === undefined || !isPostponed(budget)).length;
    return { calls, uses: machine.sessions.uses, answers };
  });
  return prefixes.map(({ calls, uses, answers }, i): Item => {
    const [request, earlier] = [batch.requests[i - 1], prefixes[i - 1]];
    if (request?.tag !== 'execute' || earlier === undefined) return internal;
    const applied = Math.ceil((calls - earlier.calls) / Math.max(1, parted(request.value).length));
    const answer = answers[earlier.answers.length]?.message;
    const result = answer?.tag === 'reply' ? nameOf(answer.value) : '';
    return { request: requestOf(request), executions: Math.max(applied, uses - earlier.uses), result };
  });
};

const slotsOf = (transitions: readonly Step[]): Slot[] => {
  const slots: Slot[] = [];
  for (const transition of transitions) {
    const { before, after } = transition;
    const bytes = batchExecutedIn(transition);
    if (bytes === undefined || before.executor.opsComplete !== slots.length) continue;
    const [was, is] = [before.executor.machine.sessions, after.executor.machine.sessions];
    const opened = Array.from({ length: is.nextSession - was.nextSession }, (_, i) => was.nextSession + i);
    const ended = [...was.live.keys(), ...opened].filter((session) => !is.live.has(session));
    slots.push({ val: nameOf(bytes), items: itemsOf(before, bytes), ended });
  }
  return slots;
};

/** The constants of Execution.tla for one run. An application state is represented by its number in execution order. */
const constantsOf = ({ hosts, transitions }: LinkedRun<RsmTypes>, slots: readonly Slot[]): Record<string, unknown> => {
  const items = slots.flatMap(({ items }, slot) => items.map((item, i) => ({ ...item, at: { slot, item: i + 1 } })));
  const steps = items
    .filter(({ executions }) => executions > 0)
    .map(({ request: { op }, result }, i) => new Set([{ op, state: i + 2, result }]));
  const opened = transitions.reduce(
    (most, { after }) => Math.max(most, after.executor.machine.sessions.nextSession),
    1,
  );
  return {
    Replicas: new Set(hosts),
    Values: new Set(slots.map(({ val }) => val)),
    Sessions: new Set([...new Array(opened).keys(), ...items.map(({ request }) => request.session)]),
    Ops: String,
    Internal: new Set([internal.request.op]),
    States: new Set(Array.from({ length: steps.length + 1 }, (_, i) => i + 1)),
    Results: String,
    Initial: 1,
    Steps: [...steps, new Set()],
    Batch: new Map(slots.map(({ val, items }) => [val, items.map(({ request }) => request)])),
    Declined: new Set(items.filter(({ executions }) => executions === 0).map(({ at }) => at)),
    Ends: new Set(slots.flatMap(({ ended }, slot) => ended.map((session) => ({ slot, session })))),
  };
};

/** Follows one run. */
export class ExecutionLink {
  readonly #module: ModuleRun;
  readonly #slots: readonly Slot[];
  /** The executed requests that no replica has received yet. The module needs no others. */
  readonly #unsent: Set<string>;
  readonly #sentByClients: ReadonlySet<string>;
  /** For each slot that has been reached, the index of its first machine in the module's `past`. */
  readonly #starts = [1];
  readonly #positions = new Map<string, number>();

  constructor(run: LinkedRun<RsmTypes>) {
    this.#slots = slotsOf(run.transitions);
    this.#unsent = new Set(this.#slots.flatMap(({ items }) => items.map(({ request }) => JSON.stringify(request))));
    const sent = (run.sentFromOutside ?? []).flatMap(({ message: m }) => (m.tag === 'request' ? [requestOf(m)] : []));
    this.#sentByClients = new Set(sent.map((request) => JSON.stringify(request)));
    this.#module = run.start(constantsOf(run, this.#slots));
  }

  follow(transition: Step): void {
    const { host, before, after, sends } = transition;
    const request = requestReceivedIn(transition);
    if (request !== undefined) this.#send(request);
    for (const proposed of requestsProposedEarlyIn(transition))
      if (this.#sentByClients.has(JSON.stringify(proposed))) this.#send(proposed);
    const replies = sends.flatMap(({ message: m }) =>
      m.tag === 'reply' ? [{ session: m.session, seq: m.seqno, result: nameOf(m.value) }] : [],
    );
    this.#moveTo(host, before);
    const batch = batchExecutedIn(transition);
    if (batch !== undefined) this.#execute(host, { slot: before.executor.opsComplete, val: nameOf(batch) }, replies);
    this.#moveTo(host, after);
    for (const reply of replies) this.#module.take('Answer', host, reply);
    if (after.executor.machine !== before.executor.machine) this.#compare(host, after);
  }

  #send(request: ModuleRequest): void {
    if (this.#unsent.delete(JSON.stringify(request))) this.#module.take('Send', request);
  }

  /** Follows a state transfer, or a restart with an empty disk. */
  #moveTo(host: string, { executor: { opsComplete } }: Replica): void {
    if (opsComplete === (this.#positions.get(host) ?? 0)) return;
    this.#module.take('Install', host, this.#starts[opsComplete] ?? 0);
    this.#positions.set(host, opsComplete);
  }

  /**
   * Replays one batch in the module. Each `Answer` action directly follows its request, because a later request in the
   * batch may drop the reply from the cache.
   */
  #execute(host: string, decision: { slot: number; val: string }, replies: object[]): void {
    const { slot, val } = decision;
    const { items } = this.#slots[slot] as Slot;
    if (slot + 1 === this.#starts.length) this.#module.take('Decide', slot, val);
    for (const { request, executions, result } of items) {
      if (executions === 0) this.#module.take('Skip', host, decision, request);
      for (let n = 0; n < executions; n++) this.#module.take('Execute', host, decision, request);
      if (result !== '' && replies.length > 0) this.#module.take('Answer', host, replies.shift());
    }
    this.#module.take('Finish', host, decision);
    this.#starts[slot + 1] = (this.#starts[slot] as number) + items.length + 1;
    this.#positions.set(host, slot + 1);
  }

  #compare(host: string, { executor: { opsComplete, machine } }: Replica): void {
    const { live, done } = machine.sessions;
    this.#module.expect('Replica', [host, new Set(live.keys())], {
      slot: opsComplete,
      floor: new Map(Array.from(live, ([session, { floor }]) => [session, floor])),
      cache: new Set(Array.from(done.values(), ({ session, seqno }) => [session, seqno])),
    });
  }
}
