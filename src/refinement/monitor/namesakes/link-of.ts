/** `linkOf`: a monitor's link that maps each name of the module to its namesake in the protocol. It is trusted. */
import { fieldsByTag } from '../../../network/codec/join.js';
import type { Schema } from '../../../network/codec/schema.js';
import type { ActionProtocol } from '../../../protocol/actions.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import type { Tagged } from '../../cluster/cluster.js';
import type { HostTypes } from '../../system-types.js';
import type { CompiledModule, Linked, MonitorLink } from '../monitor.js';
import type { Outline } from '../outline.js';
import type { Row, Table } from '../table.js';
import { withDefaultConstants } from './constants.js';
import { elementOf, type Route, routesOf } from './routes.js';
import { ModuleValues } from './values.js';

interface WithNodes {
  readonly nodes: readonly EndPoint[];
}

type TypesOf<C, S, M, Step> = Omit<HostTypes, 'constants' | 'state' | 'message' | 'step'> & {
  readonly constants: C;
  readonly state: S;
  readonly message: M;
  readonly step: Step;
};

type Translations<T extends HostTypes, M extends Tagged> = {
  readonly [Tag in M['tag']]?: (message: Extract<M, { tag: Tag }>, packet: Packet<M>, linked: Linked<T>) => unknown;
};

const hooks = ['observe', 'tidy', 'needs', 'waitsForDisk', 'restart', 'crash', 'earlierDigests'] as const;

/** What a link says beyond its defaults (docs/monitor.md, "The link"). */
export interface LinkParts<T extends HostTypes, M extends Tagged> extends Pick<MonitorLink<T>, (typeof hooks)[number]> {
  /** The protocol's messages. */
  readonly schema: Schema<M>;
  /** `compiled`, from the generated file. */
  readonly module: CompiledModule;
  /** The module's constants that have no default, given the protocol's. */
  readonly constants?: (constants: T['constants']) => object;
  /**
   * For a channel that is not named like its message: that message's tag, or several. An object gives a function for
   * each tag, which returns the element, or the fields that have no namesake, or `undefined` for no element.
   */
  readonly channels?: Readonly<Record<string, M['tag'] | readonly M['tag'][] | Translations<T, M>>>;
  /**
   * For a local variable that is not named like a field of the state: its value. For a channel that a guard reads: the
   * received packets on which the node may still act.
   */
  readonly variables?: Readonly<Record<string, (state: T['state']) => unknown>>;
}

type Types = TypesOf<WithNodes, unknown, Tagged, Tagged>;

/** A monitor compares its received packets with the protocol's once it has this many more than twice the last count. */
const sparePacketsMax = 8;

const assertKnown = (given: object, known: readonly string[], complaint: (name: string) => string): void => {
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown !== undefined) throw new Error(`${complaint(unknown)}: choose from ${known.join(', ') || 'none'}`);
};

class Namesakes {
  readonly #parts: LinkParts<Types, Tagged>;
  readonly #outline: Outline;
  readonly #routes: ReadonlyMap<string, readonly Route[]>;
  /** The channels that a guard reads. */
  readonly #read: readonly string[];
  /** The names that an adoption gives a value. */
  readonly #adopted: readonly string[];
  readonly #values = new WeakMap<WithNodes, ModuleValues>();
  /** The size of each set of received packets when it was last compared with the protocol's state. */
  readonly #comparedSizes = new WeakMap<Table, number>();

  constructor(parts: LinkParts<Types, Tagged>) {
    const { module, schema, channels = {}, variables = {} } = parts;
    const { name } = module;
    if (module.outline === undefined)
      throw new Error(`the monitor of ${name} is too old for linkOf: run "ironkeel compile ${name}.tla --monitor"`);
    this.#parts = parts;
    this.#outline = module.outline as Outline;
    const channelNames = Object.keys(this.#outline.channels);
    this.#read = channelNames.filter((channel) => this.#outline.channels[channel]?.isRead);
    this.#adopted = [...Object.keys(this.#outline.variables), ...this.#read];
    assertKnown(channels, channelNames, (one) => `${name} has no channel ${one}`);
    assertKnown(variables, this.#adopted, (one) => `${name} has no local variable ${one}, and no guard reads it`);
    this.#routes = routesOf(this.#outline, channels, fieldsByTag(schema));
  }

  /** A monitor calls this when it starts, so a missing field shows long before an adoption needs it. */
  start({ constants, state }: Linked<Types>): Row {
    for (const name of this.#adopted) {
      if (this.#parts.variables?.[name] !== undefined || name in Object(state)) continue;
      const advice = this.#read.includes(name)
        ? 'that returns the received packets on which the node may still act, or [] if it acts on each at once'
        : 'that returns its value';
      throw new Error(
        `the protocol's state has no field ${name}: give the link variables: { ${name}: (state) => ... } ${advice}`,
      );
    }
    return this.#constantsFor(constants);
  }

  packet(packet: Packet<Tagged>, linked: Linked<Types>): void {
    for (const route of this.#routes.get(packet.message.tag) ?? []) {
      // No monitor has checked what a client sends, and a node that forwards a request adds nothing to its channel.
      const counts = route.isOfEnvironment ? linked.isReceiving : linked.constants.nodes.includes(packet.source);
      if (!counts) continue;
      const own = route.translate?.(packet.message as never, packet as never, linked as never);
      if (route.translate !== undefined && own === undefined) continue;
      const element = elementOf(route, packet, own);
      linked.carry(route.channel, this.#valuesFor(linked.constants).convert(element, route.element, route.channel));
    }
  }

  adopt(state: unknown, constants: WithNodes): Row {
    return Object.fromEntries(this.#adopted.map((name) => [name, this.#valueIn(state, name, constants)]));
  }

  /**
   * Frees memory: drops each received packet that the protocol's state no longer holds. A monitor that starts from this
   * state has only the remaining packets too, and the checkers test that they suffice. Nothing is dropped if the state
   * holds a packet that was never received, such as a summary of several.
   */
  forgetUnused(state: unknown, linked: Linked<Types>): void {
    for (const channel of this.#read) {
      const received = linked.variables[channel] as Table;
      if (received.size <= 2 * (this.#comparedSizes.get(received) ?? 0) + sparePacketsMax) continue;
      const held = this.#valueIn(state, channel, linked.constants) as Table;
      if (!held.some((element) => !received.has(element))) linked.forget?.(channel, (element) => !held.has(element));
      this.#comparedSizes.set(received, received.size);
    }
  }

  #valueIn(state: unknown, name: string, constants: WithNodes): unknown {
    const own = this.#parts.variables?.[name];
    const value = own === undefined ? (state as Row)[name] : own(state);
    const values = this.#valuesFor(constants);
    const channel = this.#outline.channels[name];
    if (channel !== undefined) return values.packets(value, channel.element, name);
    return values.convert(value, this.#outline.variables[name] ?? { kind: 'unknown' }, name);
  }

  #constantsFor(constants: WithNodes): Row {
    if (!Array.isArray(constants?.nodes))
      throw new Error("linkOf needs the protocol's constant nodes: give the system nodes, or write a MonitorLink");
    return withDefaultConstants(this.#outline, (this.#parts.constants?.(constants) ?? {}) as Row, constants.nodes);
  }

  #valuesFor(constants: WithNodes): ModuleValues {
    const values = this.#values.get(constants) ?? new ModuleValues(this.#parts.module, this.#constantsFor(constants));
    this.#values.set(constants, values);
    return values;
  }
}

/**
 * The part `monitor` of a system whose nodes are `constants.nodes`. A channel's elements are the messages of the same
 * name, a variable is the state's field of the same name, and `null` is the module's placeholder. `parts` gives only
 * what differs. Throws if a channel has no message, or if a name is unknown.
 */
export const linkOf = <C extends WithNodes, S, M extends Tagged, Step extends Tagged>(
  protocol: ActionProtocol<C, S, M, Step>,
  parts: NoInfer<LinkParts<TypesOf<C, S, M, Step>, M>>,
): MonitorLink<TypesOf<C, S, M, Step>> => {
  const given = parts as unknown as LinkParts<Types, Tagged>;
  const { schema, module, constants, channels, variables, ...others } = given ?? {};
  if (schema === undefined || module === undefined)
    throw new Error('write linkOf(protocol, { schema, module: compiled }), where compiled is the generated monitor');
  assertKnown(
    given,
    ['schema', 'module', 'constants', 'channels', 'variables', ...hooks],
    (one) => `linkOf has no part ${one}`,
  );
  const namesakes = new Namesakes(given);
  const link: MonitorLink<Types> = {
    ...others,
    protocol,
    module,
    node: (me) => me,
    constants: (linked) => namesakes.start(linked),
    packet: (packet, linked) => namesakes.packet(packet, linked),
    adopt: (state, linked) => namesakes.adopt(state, linked.constants as WithNodes),
    tidy: (transition, linked) => {
      given.tidy?.(transition, linked);
      namesakes.forgetUnused(transition.after, linked);
    },
  };
  return link as unknown as MonitorLink<TypesOf<C, S, M, Step>>;
};
