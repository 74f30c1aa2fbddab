/**
 * An object's spec as a lower layer, for simulations. One node holds the object and cannot be lost. It picks among the
 * outcomes that the spec allows at random, so the upper layer meets results that a real implementation seldom gives.
 */
import { bootSchema } from '../../network/codec/boot-schema.js';
import { joinSchemas } from '../../network/codec/join.js';
import { schema, type TypeOf } from '../../network/codec/schema.js';
import { actionsOf, uncheckedProtocolOf } from '../../protocol/actions.js';
import { PersistentMap } from '../../protocol/maps/persistent-map.js';
import { networks } from '../../protocol/network.js';
import type { Successor } from '../../protocol/protocol.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { AtomicObject } from '../../refinement/objects/object.js';
import {
  effectsOf,
  initialObject,
  type ObjectState,
  type OpenCall,
  openCall,
  resultOf,
  spontaneousStates,
} from '../../refinement/objects/object-state.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { ModuleFault } from '../../services/modules/modules.js';
import { drawInt } from '../../spec/boot.js';
import { holds } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Packet } from '../../spec/packet.js';
import { O } from '../../spec/prelude.js';
import { defineSystem, type TypedSystem } from '../define-system.js';
import { rolesOf } from '../members.js';
import type { AnyLayer, Stacked } from './stack/layer.js';
import { stack } from './stack/stack.js';

const resendMs = 40;

/** How long the holder waits between two rounds of effects, at most. */
const roundMsMax = 8;

const members = rolesOf(
  {
    specUnusualPercent: [20, 0, 100, 'how often the object picks any allowed outcome instead of the usual one'],
    // New runs set 1. The default is for saved counterexamples that lack this parameter.
    specUnchangedParts: [0, 0, 1, 'whether parts that no call has changed take spontaneous steps'],
  },
  { specHolder: { min: 1, max: 1, tolerates: 'none' } },
);

interface Accepted {
  readonly caller: EndPoint;
  readonly id: number;
  readonly open: OpenCall;
}

interface Node {
  readonly me: EndPoint;
  readonly holder: EndPoint;
  readonly unusualPercent: number;
  readonly stepsUnchangedParts: boolean;
  /** This node's calls that have not returned, by ID. */
  readonly calls: PersistentMap<number, { readonly call: unknown }>;
  readonly resendAtMs: number;
  /** The rest is used by the holder alone. */
  readonly object: ObjectState;
  readonly accepted: readonly Accepted[];
  readonly answered: PersistentMap<string, { readonly result: unknown }>;
  readonly roundAtMs: number;
  readonly seed: number;
}

const schemaOf = ({ call, result }: AtomicObject) =>
  schema((S) =>
    S.sum('tag')({
      request: S.struct({ tag: S.literal('request'), id: S.nat, call: call(S) }),
      reply: S.struct({ tag: S.literal('reply'), id: S.nat, result: result(S) }),
    }),
  );

type Wire = TypeOf<ReturnType<typeof schemaOf>>;
type Message = Wire | { readonly tag: 'call'; readonly id: number; readonly call: unknown };

const packet = ({ me }: Node, target: EndPoint, message: Tagged & Record<string, unknown>): Packet<Message> => ({
  source: me,
  target,
  message: message as Message,
});

/** Lets one spontaneous step and one part of each accepted call take effect, as far as the random numbers say. */
const round = (object: AtomicObject, s: Node, nowMs: number): Successor<Node, Message> => {
  let { seed, object: whole, answered } = s;
  const below = (count: number): number => {
    const drawn = drawInt(seed, 0, count - 1);
    seed = drawn.seed;
    return drawn.value;
  };
  const happenings = spontaneousStates(object, whole, s.stepsUnchangedParts ? s.accepted.map(({ open }) => open) : []);
  if (happenings.length > 0 && below(8) === 0) whole = happenings[below(happenings.length)] as ObjectState;
  const sends: Packet<Message>[] = [];
  const accepted = s.accepted.flatMap(({ caller, id, open }): Accepted[] => {
    const effects = below(4) === 0 ? [] : effectsOf(object, whole, open);
    const choice = effects.length > 0 && below(100) < s.unusualPercent ? below(effects.length) : 0;
    const [next, later] = effects[choice] ?? [whole, open];
    whole = next;
    const ended = resultOf(object, later);
    if (ended === undefined) return [{ caller, id, open: later }];
    answered = answered.set(`${caller} ${id}`, ended);
    sends.push(packet(s, caller, { tag: 'reply', id, ...ended }));
    return [];
  });
  const canGoOn = accepted.some(({ open }) => effectsOf(object, whole, open).length > 0);
  const waitMs = 1 + below(roundMsMax);
  const roundAtMs = canGoOn ? nowMs + waitMs : Infinity;
  return { state: { ...s, seed, object: whole, answered, accepted, roundAtMs }, sends };
};

const protocolFor = (object: AtomicObject) => {
  const { on, onAt, at, onBoot } = actionsOf<Node, Message>();
  const init = (
    constants: {
      roles: { specHolder: readonly EndPoint[] };
      parameters: { specUnusualPercent: number; specUnchangedParts: number };
    },
    me: EndPoint,
  ): Node => ({
    me,
    holder: constants.roles.specHolder[0] as EndPoint,
    unusualPercent: constants.parameters.specUnusualPercent,
    stepsUnchangedParts: constants.parameters.specUnchangedParts === 1,
    calls: PersistentMap.empty(),
    resendAtMs: 0,
    object: initialObject,
    accepted: [],
    answered: PersistentMap.empty(),
    roundAtMs: Infinity,
    seed: 0,
  });
  const request = (s: Node, id: number, call: unknown) => packet(s, s.holder, { tag: 'request', id, call });
  return uncheckedProtocolOf(`${object.name}-spec`, init, {
    // A restart forgets the open calls, as an implementation may.
    boot: onBoot((s, { seed }) => ({ state: { ...s, seed, calls: PersistentMap.empty() }, sends: [] })),
    call: onAt(object.callTag as 'call', (s, { source, message: { id, call } }, nowMs) => {
      if (source !== s.me) return undefined;
      const resendAtMs = s.calls.size === 0 ? nowMs + resendMs : s.resendAtMs;
      return { state: { ...s, calls: s.calls.set(id, { call }), resendAtMs }, sends: [request(s, id, call)] };
    }),
    resend: at(
      (s) => (s.calls.size === 0 ? Infinity : s.resendAtMs),
      (s, nowMs) => ({
        state: { ...s, resendAtMs: nowMs + resendMs },
        sends: [...s.calls].sort(([a], [b]) => a - b).map(([id, { call }]) => request(s, id, call)),
      }),
    ),
    accept: onAt('request', (s, { source, message: { id, call } }, nowMs) => {
      if (s.me !== s.holder || s.accepted.some((other) => other.caller === source && other.id === id)) return undefined;
      const known = s.answered.get(`${source} ${id}`);
      if (known !== undefined) return { state: s, sends: [packet(s, source, { tag: 'reply', id, ...known })] };
      const accepted = [...s.accepted, { caller: source, id, open: openCall(object, call) }];
      return { state: { ...s, accepted, roundAtMs: Math.min(s.roundAtMs, nowMs + 1) }, sends: [] };
    }),
    round: at(
      (s) => s.roundAtMs,
      (s, nowMs) => round(object, s, nowMs),
    ),
    return: on('reply', (s, { source, message: { id, result } }) =>
      source === s.holder && s.calls.has(id)
        ? {
            state: { ...s, calls: s.calls.delete(id) },
            sends: [packet(s, s.me, { tag: object.returnTag, id, result })],
          }
        : undefined,
    ),
  });
};

const specLayer = (object: AtomicObject) =>
  defineSystem({
    ...members,
    provides: object,
    libraries: { messages: ['request'] },
    protocol: protocolFor(object),
    schema: joinSchemas(schemaOf(object), object.schema, bootSchema) as never,
    fixed: ['me', 'holder', 'unusualPercent', 'stepsUnchangedParts'],
    cluster: () => ({
      history: () => ({}),
      remember: () => undefined,
      invariants: [],
      refinement: {
        service: {
          name: object.name,
          init: 0,
          unspecified: true,
          next: O.some,
          justifies: () => holds,
          asked: () => holds,
        },
        steps: () => [],
        abstract: () => 0,
      },
    }),
    simulation: {
      nodes: [1, 1],
      parameters: (random) => ({
        specUnusualPercent: random.pick([0, 10, 40]),
        specUnchangedParts: 1,
      }),
      roles: (random, count) => {
        const holder = random.int(0, count - 1);
        return Array.from({ length: count }, (_, i) => (i === holder ? ['specHolder'] : []));
      },
      liveUnder: networks,
    },
  });

/**
 * `upper` on the spec of the object that it `uses`, without any implementation, for simulations and models. Throws a
 * `ModuleFault` if it uses none.
 */
export const onSpec = <U extends ActionTypes & SystemTypes>(
  upper: TypedSystem<U>,
): TypedSystem<Stacked<U, AnyLayer>> => {
  const { uses } = upper.parts;
  if (uses === undefined) throw new ModuleFault(`${upper.name} has no "uses" part, so there is no spec to run it on`);
  return stack(upper, specLayer(uses)) as never;
};
