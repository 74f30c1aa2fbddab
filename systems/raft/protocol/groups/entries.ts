/** What a committed entry does to the inner host, and what a leader puts into one (GROUPS.md, "Entries"). */
import {
  type ActionProtocol,
  type ActionStep,
  E,
  type EndPoint,
  O,
  type Packet,
  versionSource,
} from '../../../../src/protocol/index.js';
import { fromPlain, toPlain } from '../../../../src/refinement/index.js';
import type { CapturedImage, Image, Pieces } from '../../shared/core.js';
import { type Directory, withRoster } from '../../shared/groups/directory.js';
import {
  actionRepeatsMax,
  batchCodec,
  bootSeedOf,
  clockEntry,
  type LoggedAction,
  type Plan,
} from '../../shared/groups/entries.js';
import type { InnerMessages } from '../../shared/groups/machine.js';
import type { InnerMessage } from '../../shared/groups/messages.js';
import type { Entry } from '../../shared/messages.js';

/** How the state `S` of an inner host travels to a member that is too far behind. */
export interface StateImage<S> {
  /** Equal states must give equal heads. `app` is what `piece` cuts up later, so it must not change. */
  readonly capture: (state: S) => Image;
  readonly piece: Pieces['piece'];
  /** The captured state, with the constants of `own`; `undefined` if the image is malformed. */
  readonly restore: (own: S, head: Uint8Array, pieces: readonly Uint8Array[]) => S | undefined;
}

/** The inner system, as a member's protocol needs it. */
export interface Inner extends InnerMessages {
  readonly protocol: ActionProtocol<unknown, unknown, InnerMessage, ActionStep<InnerMessage>>;
  readonly image: StateImage<unknown>;
  /** A state as checkpoints store it. */
  readonly strip: (state: unknown) => unknown;
  /** The stored form of a state, for split images. Absent if the system brings its own image or machine. */
  readonly plain?: {
    readonly strip: (state: unknown) => unknown;
    readonly restore: (own: unknown, stored: unknown) => unknown;
    readonly wholeImageOf: (stored: unknown) => Image;
  };
  /** Actions that also precede the inputs of each entry, and that are no reason for an entry by themselves. */
  readonly first: readonly string[];
  /** Actions whose witnesses the leader chooses and logs. */
  readonly chosen: readonly string[];
  readonly hasLeft: (state: unknown) => boolean;
  readonly versionOf?: (state: unknown) => number;
}

/** The action that tells an inner host in `state` of a change of clocks; `undefined` if it has none. */
export const clockActionIn = (inner: Inner, state: unknown): string | undefined =>
  inner.clockAction?.(inner.versionOf?.(state) ?? 1);

const fieldsOf = (value: unknown): Readonly<Record<string, unknown>> | undefined =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
    ? (value as Record<string, unknown>)
    : undefined;

/** The image of an inner host. Its `headState` comes from the state, so it also has what the image leaves out. */
export const innerImage = ({ image, strip }: Inner, state: unknown): CapturedImage => {
  const captured = image.capture(state);
  const stored = strip(state);
  const inApp = fieldsOf(captured.app);
  const fields = inApp && fieldsOf(stored);
  const others = fields && Object.entries(fields).filter(([name, value]) => inApp[name] !== value);
  return { ...captured, headState: others === undefined ? stored : Object.fromEntries(others) };
};

/** What the applied entries of a group have led to. `S` is the state of the inner host. */
export interface GroupMachine<S = unknown> {
  readonly inner: S;
  /** The highest stamp of an applied entry. */
  readonly time: number;
  /** Whether the inner host has had its first inputs. */
  readonly started: boolean;
  readonly directory: Directory;
}

/** One step of an inner host. */
export interface InnerStep {
  readonly host: EndPoint;
  readonly before: unknown;
  readonly step: ActionStep<InnerMessage>;
  readonly after: unknown;
  readonly sends: readonly Packet<InnerMessage>[];
}

/** The entry that a member gave to its inner host in the state `from`, and the steps that the host took. */
export interface Application {
  readonly entry: Entry;
  readonly from: unknown;
  readonly steps: readonly InnerStep[];
}

/** For the monitor, by the resulting machine. It is not part of the state. */
export const applications = new WeakMap<GroupMachine, Application>();

/** For the monitor: the inner step that has answered a read, by the first packet of the answer. */
export const readings = new WeakMap<object, InnerStep>();

type Stamped = Pick<Entry, 'data' | 'stamp'>;

const witnessIn = (text: string): unknown => {
  try {
    return E.getOrElseW(() => undefined)(fromPlain(JSON.parse(text)));
  } catch {
    return undefined;
  }
};

/** Steps of the inner host at one time of the log. */
export class InnerRun {
  state: unknown;
  readonly sends: Packet<InnerMessage>[] = [];
  readonly #protocol: Inner['protocol'];
  readonly #me: EndPoint;
  readonly #timeMs: number;
  readonly #onStep: ((step: InnerStep) => void) | undefined;

  constructor({ protocol }: Inner, me: EndPoint, state: unknown, timeMs: number, onStep?: (step: InnerStep) => void) {
    this.state = state;
    this.#protocol = protocol;
    this.#me = me;
    this.#timeMs = timeMs;
    this.#onStep = onStep;
  }

  /** The first enabled action consumes the packet, with `witness` or else with its own first enabled one. */
  take(source: EndPoint, message: InnerMessage, witness: unknown = null): void {
    const packet = { source, target: this.#me, message };
    for (const name of this.#protocol.namesFor(packet))
      if (witness === null ? this.#attemptFirst(name, packet) : this.#attemptWith(name, packet, witness)) return;
  }

  perform({ name, witness }: LoggedAction): void {
    if (witness !== null) this.#attemptWith(name, undefined, witnessIn(witness));
    else for (let n = 0; n < actionRepeatsMax && this.#attemptFirst(name, undefined); n++);
  }

  #attemptFirst(name: string, packet: Packet<InnerMessage> | undefined): boolean {
    for (const step of this.#protocol.stepsFor(name, this.state, packet, this.#timeMs))
      if (this.#attempt(step)) return true;
    return false;
  }

  #attemptWith(name: string, packet: Packet<InnerMessage> | undefined, witness: unknown): boolean {
    const step = this.#protocol.stepOf(name, packet, this.#timeMs, witness);
    return step !== undefined && this.#attempt(step);
  }

  #attempt(step: ActionStep<InnerMessage>): boolean {
    const next = this.#protocol.step(this.state, step);
    if (O.isNone(next)) return false;
    const { state: after, sends } = next.value;
    this.#onStep?.({ host: this.#me, before: this.state, step, after, sends });
    this.state = after;
    for (let i = 0; i < sends.length; i++) this.sends.push(sends[i] as Packet<InnerMessage>);
    return true;
  }
}

/**
 * The machine of the group at `me` after one more entry, and what the inner host sends. The result also names the
 * entry, so that a monitor need not trust the caller.
 */
export const entryApplied = (
  inner: Inner,
  me: EndPoint,
  machine: GroupMachine,
  entry: Stamped,
  onStep?: (step: InnerStep) => void,
): { readonly machine: GroupMachine; readonly sends: readonly Packet<InnerMessage>[]; readonly entry: Stamped } => {
  const { data, stamp } = entry;
  const time = Math.max(machine.time, stamp);
  const run = new InnerRun(inner, me, machine.inner, time, onStep);
  let { directory } = machine;
  if (!machine.started) for (const message of inner.firstInputs(bootSeedOf(me, time))) run.take(versionSource, message);
  // An entry without data may be the first of a leader that had measured nothing.
  const clockAction = data.length === 0 ? clockActionIn(inner, run.state) : undefined;
  const batch = batchCodec.decode(clockAction === undefined ? data : clockEntry(clockAction, 0));
  if (E.isRight(batch)) {
    const { before, inputs, after } = batch.right;
    for (const action of before) run.perform(action);
    for (const bytes of inputs) {
      const input = inner.inputs.decode(bytes);
      if (E.isLeft(input)) continue;
      if (input.right.tag === 'packet') run.take(input.right.source, input.right.message);
      else directory = withRoster(directory, input.right.roster);
    }
    for (const action of after) run.perform(action);
  }
  return { machine: { inner: run.state, time, started: true, directory }, sends: run.sends, entry };
};

/** The reply to a read; `undefined` if the read changes the state or sends to others, and so needs the log. */
export const readAnswered = (
  inner: Inner,
  me: EndPoint,
  state: unknown,
  { source, message, time }: { readonly source: EndPoint; readonly message: InnerMessage; readonly time: number },
  witness: unknown = null,
  onStep?: (step: InnerStep) => void,
): readonly Packet<InnerMessage>[] | undefined => {
  const run = new InnerRun(inner, me, state, time, onStep);
  run.take(source, message, witness);
  return run.state === state && run.sends.every(({ target }) => target === source) ? run.sends : undefined;
};

const enabledSteps = ({ protocol }: Inner, name: string, state: unknown, timeMs: number) =>
  protocol.stepsFor(name, state, undefined, timeMs).filter((step) => O.isSome(protocol.step(state, step)));

/** Whether the inner host has something to do without a packet. */
export const wantsEntry = (inner: Inner, state: unknown, timeMs: number): boolean =>
  inner.protocol
    .namesFor(undefined)
    .some((name) => !inner.first.includes(name) && enabledSteps(inner, name, state, timeMs).length > 0);

/** The plan of a leader without host code: every action in table order, with the chosen witnesses enabled now. */
export const planFor = (inner: Inner, state: unknown, timeMs: number): Plan => ({
  before: inner.first.map((name) => ({ name, witness: null })),
  after: inner.protocol.namesFor(undefined).flatMap((name): readonly LoggedAction[] => {
    if (!inner.chosen.includes(name)) return [{ name, witness: null }];
    const steps = enabledSteps(inner, name, state, timeMs);
    return steps.map(({ witness }) => ({ name, witness: JSON.stringify(toPlain(witness)) }));
  }),
});
