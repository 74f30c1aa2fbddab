/**
 * Recordings of what a protocol does: steps from simulations, each with the packets and states that it led to.
 * A replay needs neither the simulator nor host code, so only a change of the protocol or its messages can fail it.
 */
import { crc32 } from 'node:zlib';
import { faultNames, storageFaults } from '../../src/checks/simulator/faults/faults.js';
import { simulate } from '../../src/checks/simulator/simulator.js';
import type { TypedSystem } from '../../src/define/define-system.js';
import { type ActionStep, ignoring } from '../../src/protocol/actions.js';
import { everyTurn, valueDigest } from '../../src/protocol/maps/value-digest.js';
import type { ActionTypes, ClusterDescription, Rules } from '../../src/refinement/definition.js';
import type { Transition } from '../../src/refinement/host/transition.js';
import type { ModelOf, SystemTypes } from '../../src/refinement/system-types.js';
import { firstDifference, fromPlain, toPlain } from '../../src/refinement/values/index.js';
import { currentVersion, migrated, replayVersion, versionProblem } from '../../src/refinement/versions.js';
import { holds } from '../../src/spec/check.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { E, O } from '../../src/spec/prelude.js';

type Types = ActionTypes & SystemTypes;
type Message = Types['message'];
export type AnySystem = TypedSystem<Types>;

/** A protocol step. `sent` is a checksum of its packets; `state`, at some steps, a digest of the state after it. */
interface RecordedStep {
  readonly action: string;
  readonly source?: EndPoint;
  readonly message?: string;
  readonly timeMs?: number;
  readonly witness?: unknown;
  readonly sent: number;
  readonly state?: number;
}

/** Consecutive steps of one node, with the stored states before and after them in their plain form. */
interface Segment {
  readonly cluster: ClusterDescription;
  readonly me: EndPoint;
  readonly from: unknown;
  readonly steps: readonly RecordedStep[];
  readonly to: unknown;
}

/** What one version of a protocol did. */
export interface Recording {
  readonly version: number;
  readonly actions: readonly string[];
  readonly segments: readonly Segment[];
}

const segmentSteps = 48;
const stepsPerDigest = 4;

const checksumOf = (sends: readonly Packet<Message>[], encode: (message: Message) => Uint8Array): number =>
  // A sum, because the judge accepts a step's packets in any order.
  sends.reduce((sum, { target, message }) => (sum + crc32(encode(message), crc32(target))) % 2 ** 32, 0);

const right = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(String(result.left));
  return result.right;
};

/** The paths, four levels deep, at which a step changed the state. */
const changedFields = (before: unknown, after: unknown, depth = 4): readonly string[] => {
  if (before === after) return [];
  if (depth === 0 || after?.constructor !== Object || before?.constructor !== Object) return [''];
  const old = before as Readonly<Record<string, unknown>>;
  return Object.entries(after as object).flatMap(([name, value]) =>
    changedFields(old[name], value, depth - 1).map((path) => `${name}.${path}`),
  );
};

const noChecks: ModelOf<Types> = {
  history: () => null,
  remember: () => undefined,
  invariants: [],
  refinement: {
    service: { name: 'none', init: null, next: () => O.none, justifies: () => holds, asked: () => holds },
    steps: () => [],
    abstract: () => null,
  },
};

/**
 * The actions that no segment has. Some hosts never need `ignore`. In a stack every other action has its layer as a
 * prefix, and the lower layer, which comes first, has a recording of its own.
 */
export const unrecorded = ({ actions, segments }: Omit<Recording, 'version'>): readonly string[] => {
  const taken = new Set(segments.flatMap(({ steps }) => steps.map(({ action }) => action)));
  const named = actions.filter((action) => action !== ignoring);
  const layerOf = (action = ''): string => action.slice(0, action.indexOf('.') + 1);
  const own = named.every(layerOf) ? named.filter((action) => layerOf(action) === layerOf(named.at(-1))) : named;
  return own.filter((action) => !taken.has(action));
};

/** Runs one seed; each node's steps, cut into segments. */
const simulatedSegments = async (system: AnySystem, seed: number) => {
  const { plain = system.parts.plain, ...simulated } = await system.simulated();
  if (plain === undefined) throw new Error(`${system.name} cannot describe its constants`);
  let cluster: ClusterDescription | undefined;
  const open = new Map<EndPoint, Transition<Types>[]>();
  const segments: Transition<Types>[][] = [];
  const draw: typeof simulated.draw = (...given) => {
    const drawn = simulated.draw(...given);
    cluster = plain.describe(drawn.constants);
    const { history: _, progress: __, ...withoutChecks } = drawn;
    return withoutChecks;
  };
  const goals = new Map<Transition<Types>, readonly string[]>();
  const reached: typeof simulated.reached = (transition) => {
    let segment = open.get(transition.host);
    if (segment === undefined || segment.length === segmentSteps || segment.at(-1)?.after !== transition.before) {
      segment = [];
      open.set(transition.host, segment);
      segments.push(segment);
    }
    segment.push(transition);
    const found = simulated.reached(transition);
    goals.set(transition, [found ?? []].flat());
    return found;
  };
  // Storage faults and the checks of the whole cluster add no protocol steps, and would take most of the time.
  const faults = faultNames.filter((name) => !storageFaults.includes(name));
  const unchecked = { ...simulated, draw, reached, model: () => noChecks, conduct: undefined, detours: undefined };
  await simulate(unchecked, { seed, steps: 1000, nodes: undefined, faults, handOvers: seed % 2 === 0 });
  return { cluster: cluster as ClusterDescription, segments, goals };
};

/**
 * Records one segment of each run, and all in which an action does something new. It runs `seeds` simulations, and
 * up to five times as many while an action is missing.
 */
export const record = async (system: AnySystem, seeds: number): Promise<Recording> => {
  const definition = await system.definition();
  const { codec, trace } = definition.refinement;
  const seen = new Set<string>();
  const kept: Segment[] = [];
  const stepOf = ({ step, sends, after }: Transition<Types>, i: number): RecordedStep => {
    const { tag, packet, timeMs, witness } = step as ActionStep<Message>;
    return {
      action: tag,
      ...(packet && { source: packet.source, message: Buffer.from(codec.encode(packet.message)).toString('base64') }),
      ...(timeMs !== undefined && { timeMs }),
      ...(witness !== undefined && { witness: toPlain(witness) }),
      sent: checksumOf(sends, codec.encode),
      ...(i % stepsPerDigest === 0 && { state: valueDigest(trace.strip(after), everyTurn) % 2 ** 24 }),
    };
  };
  const actions = system.parts.protocol.names;
  const isComplete = (): boolean => unrecorded({ actions, segments: kept }).length === 0;
  for (let seed = 1; seed <= (isComplete() ? seeds : 5 * seeds); seed++) {
    const { cluster, segments, goals } = await simulatedSegments(system, seed);
    for (const segment of segments) {
      const known = seen.size;
      for (const transition of segment) {
        const { tag, packet } = transition.step as ActionStep<Message>;
        const sent = transition.sends.map(({ message }) => `sends ${message.tag}`);
        const effects = [
          ...sent,
          ...changedFields(transition.before, transition.after),
          ...(goals.get(transition) ?? []),
        ];
        for (const effect of ['', ...effects]) seen.add(`${tag} ${packet?.message.tag} ${effect}`);
      }
      const [first, last] = [segment[0], segment.at(-1)];
      const isSample = seed <= seeds && segment === segments[segments.length >> 1];
      if ((seen.size === known && !isSample) || first === undefined || last === undefined) continue;
      const [from, to] = [toPlain(trace.strip(first.before)), toPlain(trace.strip(last.after))];
      kept.push({ cluster, me: first.host, from, steps: segment.map(stepOf), to });
    }
  }
  return { version: currentVersion(definition), actions, segments: kept };
};

/** `from` and `to` are in the form of the rules. Digests of states only hold in the form that was recorded. */
const segmentDifference = (
  { protocol, codec, trace }: Rules['refinement'],
  constants: unknown,
  { me, from, steps, to }: Segment,
  comparesDigests: boolean,
): string | undefined => {
  let state = trace.restore(protocol.init(constants, me), from);
  for (const [i, { action, source, message, timeMs, witness, sent, state: digest }] of steps.entries()) {
    const where = `step ${i + 1} (${action})`;
    const decoded = message === undefined ? undefined : codec.decode(Buffer.from(message, 'base64'));
    if (decoded !== undefined && E.isLeft(decoded)) return `${where} has a message that no longer decodes`;
    const packet = decoded && { source, target: me, message: decoded.right };
    const step = {
      tag: action,
      packet,
      timeMs,
      witness: witness === undefined ? undefined : right(fromPlain(witness)),
    };
    const next = protocol.step(state, step);
    if (O.isNone(next)) return `${where} is no longer enabled`;
    if (checksumOf(next.value.sends, codec.encode) !== sent) return `${where} sends other packets`;
    state = next.value.state;
    if (comparesDigests && digest !== undefined && valueDigest(trace.strip(state), everyTurn) % 2 ** 24 !== digest)
      return `${where}, or one just before it, leads to another state`;
  }
  const difference = firstDifference(trace.strip(state), to);
  return difference && `the last state differs at ${difference.path.join('.')}`;
};

/** Replays a recording under the rules that would replay a WAL of its version. The first difference, if any. */
export const differenceFrom = async (
  system: AnySystem,
  { version, actions, segments }: Recording,
): Promise<string | undefined> => {
  const { plain = system.parts.plain, definition } = await system.simulated();
  const problem = versionProblem(definition, version);
  if (problem !== undefined) return `the recording ${problem}`;
  const { names } = system.parts.protocol;
  if (version === currentVersion(definition) && names.toSorted().join() !== actions.toSorted().join())
    return `its actions were ${actions.join(', ')}, and are now ${names.join(', ')}`;
  const at = replayVersion(definition, version);
  const rules = (await definition.versions?.earlier?.[at]?.rules?.()) ?? (definition as unknown as Rules);
  for (const [i, segment] of segments.entries()) {
    const constants = right(plain?.restore(segment.cluster) ?? E.left('no constants'));
    const stateIn = (stored: unknown): unknown =>
      right(migrated(definition, constants, right(fromPlain(stored)), version, at));
    const states = { from: stateIn(segment.from), to: stateIn(segment.to) };
    const difference = segmentDifference(rules.refinement, constants, { ...segment, ...states }, at === version);
    if (difference !== undefined) return `segment ${i + 1}: ${difference}`;
  }
  return undefined;
};
