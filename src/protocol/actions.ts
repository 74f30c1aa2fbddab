/**
 * Protocols as tables of named actions. Everything else is derived from the table: the candidate steps, the packet and
 * clock reading that each needs, the next wake-up time, and which packets may be ignored.
 */

import { type Boot, bootSource } from '../spec/boot.js';
import type { EndPoint } from '../spec/endpoint.js';
import type { Packet } from '../spec/packet.js';
import { O } from '../spec/prelude.js';
import type { EnabledSteps } from './behavior.js';
import type { ProtocolHost, Successor } from './protocol.js';
import { acceptsHiddenWrite, acceptsReloads } from './purity/caught-writes.js';
import { hiddenWriteOf, runKeeping } from './purity/hidden-writes.js';
import { wrapping } from './purity/in-place.js';
import { fixedFieldsOf, pureInit } from './purity/initial-state.js';
import { withPlainBytes } from './purity/plain-bytes.js';
import { pureStep, type StepWords, unlessInMemory } from './purity/pure.js';
import { withReloadedState } from './purity/reloaded.js';

interface Tagged {
  readonly tag: string;
}

/** The result of an action, or `undefined` if it is not enabled. */
export type Next<S, M> = Successor<S, M> | undefined;

/**
 * An action on state `S`, created with `actionsOf`. `W` is its witness: a choice that the protocol leaves to the host,
 * such as the number of requests in a batch.
 */
export interface Action<S, M, W = unknown, Fields = unknown> {
  /** For type inference only, and absent at run time: the message type, and a step's fields other than `tag`. */
  readonly types?: { readonly message: M; readonly fields: Fields };
  /** The message tags that the action accepts, or `undefined` if it consumes no packet. */
  readonly on: Kinds | undefined;
  /** Whether it depends on the clock. */
  readonly timed: boolean;
  /** Set by `onBoot`. */
  readonly boots?: true;
  /** Accepts a step without a witness, such as one in a WAL from before the action had a choice. */
  readonly isWitnessOptional?: true;
  /** For an action without a packet, the earliest clock time at which it is enabled, in milliseconds. */
  readonly dueMs: (state: S) => number;
  /** Witnesses worth trying, the best one first; a host may choose others. */
  witnesses(state: S, packet: Packet<M> | undefined, nowMs: number): readonly W[];
  act(state: S, packet: Packet<M>, nowMs: number, witness: W): Next<S, M>;
}

/** For `on` and `onAt`: matches every message tag, including those that the host does not otherwise handle. */
export const anyKind = Symbol('any kind');

type Kinds<T = string> = readonly T[] | typeof anyKind;

type PacketOf<M extends Tagged, T> = Packet<Extract<M, { readonly tag: T }>>;
type Consuming<M extends Tagged, T> = { readonly packet: PacketOf<M, T> };
type Timed = { readonly timeMs: number };
type Open<W> = [W] extends [undefined] ? unknown : { readonly witness: W };

/** The functions that define an action with witness type `W`, which is `undefined` if the action has no choice. */
interface Builders<S, M extends Tagged, W> {
  /** An action that consumes a packet with one of these tags. */
  on<T extends M['tag']>(
    tags: T | Kinds<T>,
    act: (s: S, packet: PacketOf<M, T>, witness: W) => Next<S, M>,
  ): Action<S, M, W, Consuming<M, T> & Open<W>>;
  /** An action that consumes a packet with one of these tags, and reads the clock. */
  onAt<T extends M['tag']>(
    tags: T | Kinds<T>,
    act: (s: S, packet: PacketOf<M, T>, nowMs: number, witness: W) => Next<S, M>,
  ): Action<S, M, W, Consuming<M, T> & Timed & Open<W>>;
  /** An action that needs neither a packet nor the clock. */
  when(act: (s: S, witness: W) => Next<S, M>): Action<S, M, W, Open<W>>;
  /** An action that is enabled once the clock reaches `dueMs`. `Infinity` means never. */
  at(dueMs: (s: S) => number, act: (s: S, nowMs: number, witness: W) => Next<S, M>): Action<S, M, W, Timed & Open<W>>;
}

/** A due time for `at`, for an action that reads the clock but has no deadline. */
export const anytime = (): number => 0;

const kindsOf = (tags: string | Kinds): Kinds => (typeof tags === 'string' ? [tags] : tags);

const isAmong = (tag: string, kinds: Kinds): boolean => kinds === anyKind || kinds.includes(tag);

const buildersFor = <S, M extends Tagged, W>(witnesses: Action<S, M, W>['witnesses']): Builders<S, M, W> => ({
  on: (tags, act) => ({
    ...{ on: kindsOf(tags), timed: false, dueMs: anytime, witnesses },
    act: wrapping((s, packet, _, witness) => act(s, packet as never, witness), act),
  }),
  onAt: (tags, act) => ({ on: kindsOf(tags), timed: true, dueMs: anytime, witnesses, act: act as never }),
  when: (act) => ({
    ...{ on: undefined, timed: false, dueMs: anytime, witnesses },
    act: wrapping((s, _, __, witness) => act(s, witness), act),
  }),
  at: (dueMs, act) => ({
    ...{ on: undefined, timed: true, dueMs, witnesses },
    act: wrapping((s, _, nowMs, witness) => (nowMs < dueMs(s) ? undefined : act(s, nowMs, witness)), act),
  }),
});

const nothingOpen = [undefined];

/** The witnesses of an action without a choice. */
const settled = (): readonly undefined[] => nothingOpen;

/** The input of an `onBoot` action: the clock, and a new random seed. */
export interface Booted {
  readonly nowMs: number;
  readonly seed: number;
}

type BootAction<S, M> = Action<S, M, undefined, { readonly packet: Packet<Boot> } & Timed>;

const onBoot = <S, M>(act: (s: S, booted: Booted) => Successor<S, M>): BootAction<S, M> => ({
  on: ['boot'],
  boots: true,
  timed: true,
  dueMs: anytime,
  witnesses: settled,
  act: wrapping(
    (s, { source, message }, nowMs) =>
      source === bootSource ? act(s, { nowMs, seed: (message as Boot).seed }) : undefined,
    act,
  ),
});

/**
 * Returns the functions that define the actions of a protocol with states `S` and messages `M`: `on`, `onAt`, `when`,
 * `at`, `choosing` and `onBoot`. An action returns the next state and the packets to send, or `undefined` if it is not
 * enabled.
 */
export const actionsOf = <S, M extends Tagged>(): Builders<S, M, undefined> & {
  /** For an action that leaves a choice to the host. `witnesses` lists the choices worth trying, best first. */
  choosing<W>(witnesses: Action<S, M, W>['witnesses']): Builders<S, M, W>;
  /**
   * The first action of every process, on a new node and after each restart. It resets volatile state, starts timers
   * and seeds `drawInt`. The protocol's schema must include `bootSchema`.
   */
  onBoot(act: (s: S, booted: Booted) => Successor<S, M>): BootAction<S, M>;
} => ({ ...buildersFor<S, M, undefined>(settled), choosing: buildersFor, onBoot });

/** The generic form of a step: an action's name and its inputs. */
export interface ActionStep<M> {
  readonly tag: string;
  readonly packet?: Packet<M>;
  readonly timeMs?: number;
  readonly witness?: unknown;
}

/** The steps of the actions in a table. */
type StepsIn<T, M> =
  | {
      readonly [N in keyof T]: T[N] extends { readonly types?: { readonly fields: infer F } }
        ? { readonly tag: N } & F
        : never;
    }[keyof T]
  | { readonly tag: 'ignore'; readonly packet: Packet<M>; readonly timeMs?: number };

/** The name of the built-in action that consumes a packet when no other action can. */
export const ignoring = 'ignore';

/** A protocol whose steps come from a table. */
export interface ActionProtocol<C, S, M, Step> extends ProtocolHost<C, S, M, Step> {
  /** The names of all actions, `ignore` included. */
  readonly names: readonly string[];
  /**
   * Builds a step of action `name` from the inputs that it needs. Returns `undefined` if the action is unknown, lacks a
   * required input, or is given a packet although it takes none.
   */
  stepOf(name: string, packet: Packet<M> | undefined, timeMs: number | undefined, witness: unknown): Step | undefined;
  /** The actions that may consume `packet`, or that a host may take without one, in the table's order. */
  namesFor(packet: Packet<M> | undefined): readonly string[];
  /** Steps of action `name` that may be enabled, the best one first. */
  stepsFor(name: string, state: S, packet: Packet<M> | undefined, nowMs: number): readonly Step[];
  /** All candidate steps, given the packets that the host could receive. */
  readonly enabledSteps: EnabledSteps<S, M, Step>;
  /** The first time after `nowMs` at which a timed action is due, or `Infinity` if there is none. */
  wakeAtMs(state: S, nowMs: number): number;
  /**
   * For a protocol in which a short message can cause much work: estimates the bytes that each of a sequence of
   * messages copies or sends. It only limits the size of steps. Unless `isCurrent`, unknown messages come first.
   */
  readonly estimateWork?: (state: S, isCurrent: boolean) => (message: M) => number;
}

/** The steps of a protocol. */
export type StepOf<P> = P extends { readonly step: (state: never, step: infer Step) => unknown } ? Step : never;

/** Implements `protocolOf` on untyped steps. */
class ActionTable<S, M extends Tagged> {
  readonly #actions: ReadonlyMap<string, Action<S, M>>;
  /** The names of the actions that consume no packet, in table order. */
  readonly #spontaneous: readonly string[];
  /** Names of the actions that consume a packet, by kind of message, in the table's order. */
  readonly #consumers = new Map<string, readonly string[]>();

  constructor(actions: Readonly<Record<string, Action<S, M>>>) {
    this.#actions = new Map(Object.entries(actions));
    this.#spontaneous = [...this.#actions].flatMap(([name, { on }]) => (on === undefined ? [name] : []));
  }

  get names(): readonly string[] {
    return [...this.#actions.keys(), ignoring];
  }

  next(s: S, step: ActionStep<M>): Next<S, M> {
    return step.tag === ignoring ? this.#ignored(s, step) : this.#taken(s, step);
  }

  stepOf(
    tag: string,
    packet: Packet<M> | undefined,
    timeMs: number | undefined,
    witness: unknown,
  ): ActionStep<M> | undefined {
    const action = this.#actions.get(tag);
    if (action === undefined && tag !== ignoring) return undefined;
    const consumes = action === undefined || action.on !== undefined;
    if (consumes !== (packet !== undefined)) return undefined;
    const timed = action === undefined ? this.#ignoresByTime(packet as Packet<M>) : action.timed;
    if (timed && timeMs === undefined) return undefined;
    const needsWitness = action !== undefined && action.witnesses !== settled && action.isWitnessOptional !== true;
    if (witness === undefined && needsWitness) return undefined;
    return stepWith(tag, packet, timed ? timeMs : undefined, witness);
  }

  namesFor(packet: Packet<M> | undefined): readonly string[] {
    return packet === undefined ? this.#spontaneous : this.#consumersOf(packet.message.tag);
  }

  stepsFor(name: string, s: S, packet: Packet<M> | undefined, nowMs: number): readonly ActionStep<M>[] {
    const action = this.#actions.get(name);
    if (action === undefined) {
      const ignoresByTime = packet !== undefined && this.#ignoresByTime(packet);
      return [stepWith(ignoring, packet, ignoresByTime ? nowMs : undefined, undefined)];
    }
    if (nowMs < action.dueMs(s)) return [];
    const timeMs = action.timed ? nowMs : undefined;
    return action.witnesses(s, packet, nowMs).map((witness) => stepWith(name, packet, timeMs, witness));
  }

  wakeAtMs(s: S, nowMs: number): number {
    let wakeAtMs = Infinity;
    for (const name of this.#spontaneous) {
      const dueMs = this.#actions.get(name)?.dueMs(s) ?? Infinity;
      if (dueMs > nowMs && dueMs < wakeAtMs) wakeAtMs = dueMs;
    }
    return wakeAtMs;
  }

  #consumersOf(tag: string): readonly string[] {
    const known = this.#consumers.get(tag);
    if (known !== undefined) return known;
    const names = [...this.#actions].flatMap(([name, { on }]) => (on !== undefined && isAmong(tag, on) ? [name] : []));
    const consumers = [...names, ignoring];
    this.#consumers.set(tag, consumers);
    return consumers;
  }

  #taken(s: S, { tag, packet, timeMs, witness }: ActionStep<M>): Next<S, M> {
    const action = this.#actions.get(tag);
    if (action === undefined || (action.timed && timeMs === undefined)) return undefined;
    const { on } = action;
    const fits = on === undefined ? packet === undefined : packet !== undefined && isAmong(packet.message.tag, on);
    return fits ? action.act(s, packet as Packet<M>, timeMs as number, witness) : undefined;
  }

  #ignored(s: S, { packet, timeMs = 0 }: ActionStep<M>): Next<S, M> {
    if (packet === undefined) return undefined;
    const useful = this.namesFor(packet).some(
      (name) =>
        name !== ignoring && this.stepsFor(name, s, packet, timeMs).some((step) => this.#taken(s, step) !== undefined),
    );
    return useful ? undefined : { state: s, sends: [] };
  }

  /** Whether the clock is needed to decide if `packet` may be ignored. */
  #ignoresByTime(packet: Packet<M>): boolean {
    return this.namesFor(packet).some((name) => this.#actions.get(name)?.timed === true);
  }
}

const stepWith = <M>(
  tag: string,
  packet: Packet<M> | undefined,
  timeMs: number | undefined,
  witness: unknown,
): ActionStep<M> => {
  // Spreads would cost several times as much, and the judge builds a step for each request.
  const step: { -readonly [Name in keyof ActionStep<M>]: ActionStep<M>[Name] } = { tag };
  if (packet !== undefined) step.packet = packet;
  if (timeMs !== undefined) step.timeMs = timeMs;
  if (witness !== undefined) step.witness = witness;
  return step;
};

type Table<S> = Readonly<Record<string, Action<S, Tagged>>>;
type MessageIn<S, T extends Table<S>> = NonNullable<T[keyof T]['types']>['message'];

/**
 * `protocolOf` without the checks that actions are pure and that states can be stored, which run each action at least
 * twice. A node whose protocol breaks those rules may acknowledge requests that it cannot recover.
 */
export const uncheckedProtocolOf = <C, S, T extends Table<S>, M extends Tagged = MessageIn<S, T>>(
  name: string,
  init: (constants: C, me: EndPoint) => S,
  table: T,
): ActionProtocol<C, S, M, StepsIn<T, M>> => {
  if (Object.hasOwn(table, ignoring))
    throw new Error(
      `${name}: the action name ${ignoring} is reserved for packets that no other action consumes; rename the action`,
    );
  const actions = new ActionTable(table as unknown as Readonly<Record<string, Action<S, M>>>);
  const protocol: ActionProtocol<C, S, M, ActionStep<M>> = {
    name,
    init,
    step: (s, step) => O.fromNullable(actions.next(s, step)),
    consumes: ({ packet }) => packet,
    reads: ({ timeMs }) => timeMs,
    names: actions.names,
    stepOf: (...parts) => actions.stepOf(...parts),
    namesFor: (packet) => actions.namesFor(packet),
    stepsFor: (...parts) => actions.stepsFor(...parts),
    enabledSteps: (s, { inbox, nowMs }) =>
      [undefined, ...inbox].flatMap((packet) =>
        actions.namesFor(packet).flatMap((action) => actions.stepsFor(action, s, packet, nowMs)),
      ),
    wakeAtMs: (s, nowMs) => actions.wakeAtMs(s, nowMs),
    ...(Object.values(table).some(({ boots }) => boots) && { boot: (seed) => ({ tag: 'boot', seed }) as Boot & M }),
  };
  return protocol as unknown as ActionProtocol<C, S, M, StepsIn<T, M>>;
};

/**
 * Wraps `action` to throw if a restart could not replay it. `handlers` are the user's functions that the action calls.
 * Their source is searched for a `catch`, which could hide a write to a frozen argument (see `scopesFor`).
 */
export const pureAction = <S>(
  words: StepWords,
  action: Action<S, Tagged>,
  ...handlers: readonly (object | undefined)[]
): Action<S, Tagged> => ({
  ...action,
  act: unlessInMemory(
    pureStep(
      words,
      wrapping(action.act.bind(action), action.act, ...handlers),
      (args) => (args[1] as Packet<Tagged> | undefined)?.message,
      'warn',
    ),
    action.act.bind(action),
  ),
});

/** `action`, whose writes in place also take effect if they throw no error. */
const keepingWrites = <S>(name: string, action: Action<S, Tagged>): Action<S, Tagged> => {
  const act = action.act.bind(action);
  const checked: typeof act = (...args) =>
    runKeeping(acceptsHiddenWrite() ? hiddenWriteOf(args, act) : undefined, name, args, act);
  return { ...action, act: wrapping(unlessInMemory(checked, act), action.act) };
};

/** Runs `step` of the function `name` on a state in the form that the active rules give it. */
export type StateRule<S> = (
  name: string,
  state: S,
  step: (state: S) => Successor<S, Tagged> | undefined,
) => Successor<S, Tagged> | undefined;

/** `action`, under `rule` unless the node never recovers. */
export const underStateRule = <S>(name: string, action: Action<S, Tagged>, rule: StateRule<S>): Action<S, Tagged> => {
  const act = action.act.bind(action);
  const checked: typeof act = (state, ...rest) => rule(name, state, (own) => act(own, ...rest));
  return { ...action, act: unlessInMemory(checked, act) };
};

const advice = {
  clock: 'Use the nowMs that onAt and at pass to an action',
  random: 'Use drawInt with the seed of an onBoot action',
};

/**
 * Defines a protocol from a node's initial state and a table of named actions. A node that runs the protocol directly
 * tries the actions in table order. A packet is delivered only to its target, so actions need not check that. If no
 * action can consume a packet, the built-in action `ignore` does. Throws if the table has an action of that name.
 *
 * A step throws if its action is not deterministic, or if its state cannot be stored. `ironkeel serve --in-memory`
 * skips these checks. docs/write-a-protocol.md also covers actions that modify their arguments.
 */
export const protocolOf = <C, S, T extends Table<S>, M extends Tagged = MessageIn<S, T>>(
  name: string,
  init: (constants: C, me: EndPoint) => S,
  // `& Table<S>` lets TypeScript infer the state's type from the actions if a parameter of `init` has no annotation.
  table: T & Table<S>,
): ActionProtocol<C, S, M, StepsIn<T, M>> => {
  if (table === undefined)
    throw new Error('protocolOf needs three arguments: a name, the initial state and a table of actions');
  const first = pureInit(init);
  const fixedOf = (state: S): object => fixedFieldsOf(first, state);
  const rule: StateRule<S> = (action, state, step) => {
    if (acceptsReloads()) return withReloadedState(action, state, step, { fixedOf });
    return acceptsHiddenWrite() ? withPlainBytes(state, step, fixedOf) : step(state);
  };
  const checked = Object.entries(table).map(([tag, action]) => {
    const pure = pureAction({ name: `the action ${tag}`, ...advice }, keepingWrites(`the action ${tag}`, action));
    return [tag, underStateRule(`the action ${tag}`, pure, rule)];
  });
  return uncheckedProtocolOf<C, S, T, M>(name, first, Object.fromEntries(checked));
};
