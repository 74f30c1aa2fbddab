/** The optional parts of a stack that read a node's state or its steps. */

import type {
  Beginning,
  NodeThen,
  PortableSnapshots,
  ReplicaSnapshots,
  SnapshotParts,
} from '../../../node/storage/snapshot-parts.js';
import type { GatewayParts, RespStoreParts } from '../../../operations/real-node/serve.js';
import type { EarlierVersion, KnownMembers, WrittenCluster } from '../../../refinement/definition.js';
import type { NodeHealth } from '../../../refinement/health.js';
import { currentVersion, unchangedVersions } from '../../../refinement/versions.js';
import { holds } from '../../../spec/check.js';
import { E } from '../../../spec/prelude.js';
import type { SystemParts } from '../../define-system.js';
import { layerCluster } from './configuration.js';
import { type AnyLayer, type AnyStack, inLayer, layerTransition, type Stack } from './layer.js';
import { type Layers, type Side, sides } from './routes.js';

type Both = Layers<unknown>;
type Parts = Partial<SystemParts<AnyStack>>;

/** The upper layer's health, with the figures of both layers. One without members builds on the lower layer's. */
export const stackedHealth = ({
  upper,
  lower,
}: Layers<((own: unknown) => NodeHealth) | undefined>): ((both: Both) => NodeHealth) | undefined => {
  if (upper === undefined) return lower && ((both) => lower(both.lower));
  return (both) => {
    const health = upper(both.upper);
    const below = lower?.(both.lower);
    return { ...(health.members === undefined && below), ...health, figures: { ...below?.figures, ...health.figures } };
  };
};

/** A node is a member once both layers count on it, and has left once both can do without it. */
export const stackedMembers = ({ upper, lower }: Layers<KnownMembers<unknown>>): KnownMembers<Both> => {
  const { parameters } = upper;
  return {
    isIn: (both) => upper.isIn(both.upper) && lower.isIn(both.lower),
    hasLeft: (both) => upper.hasLeft(both.upper) && lower.hasLeft(both.lower),
    newcomers: (both) => upper.newcomers(both.upper),
    ...(parameters && { parameters: (both) => parameters(both.upper) }),
  };
};

/** A node that lost its state has lost that of both layers, so both must be able to let it rejoin. */
const returningOf = ({ systems }: Stack): Parts => {
  const [upper, lower] = [systems.upper.parts.returning, systems.lower.parts.returning];
  if (upper === undefined || lower === undefined) return {};
  return {
    returning: {
      ...stackedMembers({ upper, lower }),
      ...((upper.onlyNew ?? lower.onlyNew) && { onlyNew: true }),
      ...((upper.recoveringMax ?? lower.recoveringMax) && {
        recoveringMax: Math.min(upper.recoveringMax ?? Infinity, lower.recoveringMax ?? Infinity),
      }),
      from: (initial, life) => ({ upper: upper.from(initial.upper, life), lower: lower.from(initial.lower, life) }),
    },
  };
};

/**
 * The upper layer's versions, with its migrations applied to its half of the state. Earlier rules are those of one
 * layer and cannot replay a stack's WAL, so the files of such versions are refused by their number.
 */
const versionsOf = ({ systems }: Stack): Parts => {
  const { versions } = systems.upper.parts;
  const lowerVersion = currentVersion({ name: systems.lower.name, versions: systems.lower.parts.versions });
  if (lowerVersion > 1 && versions === undefined)
    return { versions: { current: lowerVersion, earlier: unchangedVersions(systems.lower.parts.versions) } };
  if (lowerVersion > 1) return { versions: { current: (versions?.current ?? 1) + lowerVersion - 1 } };
  if (versions === undefined) return {};
  const converting =
    (convert: (state: never, constants: unknown) => unknown) =>
    (state: Both, constants: Both): Both => ({ ...state, upper: convert(state.upper as never, constants.upper) });
  const earlier = Object.entries(versions.earlier ?? {})
    .filter(([, { rules }]) => rules === undefined)
    .map(([version, { migrate, revert }]): [string, EarlierVersion<Both>] => [
      version,
      { ...(migrate && { migrate: converting(migrate) }), ...(revert && { revert: converting(revert) }) },
    ]);
  const { current, switchover } = versions;
  const access = switchover?.service;
  const service = access && {
    inState: ({ upper }: { readonly upper: unknown }) => access.inState(upper as never),
    inHost: (host: unknown) => access.inHost((host as { readonly upper?: unknown }).upper ?? host),
  };
  const ofUpper = switchover?.results;
  const results = ofUpper && {
    ...ofUpper,
    settings: (constants: unknown) => ofUpper.settings((constants as Both).upper),
    administrators: (constants: unknown) => ofUpper.administrators?.((constants as Both).upper) ?? [],
    inState: ({ upper }: Both) => ofUpper.inState(upper as never),
    inHost: (host: unknown) => ofUpper.inHost((host as { readonly upper?: unknown }).upper ?? host),
  };
  return {
    versions: {
      current,
      earlier: Object.fromEntries(earlier),
      ...(switchover && {
        switchover: { ...switchover, service, results, active: ({ upper }) => switchover.active(upper) },
      }),
    },
  };
};

/** The state machine that the upper layer replicates, so that a node guards its code and stores its builds. */
const userCodeOf = ({ systems }: Stack): Parts => {
  const { machineOf, stateOf, stateOfHost } = systems.upper.parts.userCode ?? {};
  if (machineOf === undefined) return {};
  return {
    userCode: {
      machineOf: ({ upper }) => machineOf(upper),
      hasNoFormerBuilds: true,
      ...(stateOf && { stateOf: ({ upper }: Both) => stateOf(upper) }),
      ...(stateOfHost && {
        stateOfHost: (host: unknown) => stateOfHost(((host as { readonly upper?: unknown }).upper ?? host) as never),
      }),
    },
  };
};

const upperParts = ({ constants, host, state, ...same }: RespStoreParts<AnyStack>): RespStoreParts<AnyLayer> => ({
  ...same,
  constants: constants.upper,
  host: host.upper,
  ...(state && { state: () => state()?.upper }),
});

const gatewayOf = ({
  link,
  service,
  watched,
  admission,
  obsolete,
  permits,
  resequencer,
  ...gateway
}: GatewayParts<AnyLayer>): GatewayParts<AnyStack> => ({
  ...gateway,
  open: (parts) => gateway.open(upperParts(parts)),
  ...(watched && { watched: (parts) => watched(upperParts(parts)) }),
  ...(admission && { admission: (parts, queueBytes) => admission(upperParts(parts), queueBytes) }),
  ...(obsolete && { obsolete: (parts) => obsolete(upperParts(parts)) }),
  ...(permits && { permits: (parts) => permits(upperParts(parts)) }),
  ...(resequencer && { resequencer: (parts) => resequencer(upperParts(parts)) }),
  ...(service && { service: (parts) => service(upperParts(parts)) }),
  ...(link && { link: (parts) => link(upperParts(parts)) }),
});

/** The old nodes that belonged to the layer `side`, whose part of the cluster `was` is `cluster`. */
const layerNodes = (
  side: Side,
  then: readonly NodeThen<Both>[],
  was: WrittenCluster,
  cluster: WrittenCluster,
): readonly NodeThen<unknown>[] =>
  then.flatMap(({ index, state }) => {
    const own = cluster.nodes.findIndex(({ address }) => address === was.nodes[index]?.address);
    // A node that joined later may be missing from the stored node list.
    if (was.nodes[index] === undefined) return [{ index, state: state[side] }];
    return own < 0 ? [] : [{ index: own, state: state[side] }];
  });

/** Only the upper layer's data moves between systems. The lower layer of the new cluster starts empty. */
const portableOf = (
  stack: Stack,
  { service, exported, imported }: PortableSnapshots<unknown>,
): PortableSnapshots<Both> => ({
  service,
  exported: (initial, then, was, lost) => {
    const cluster = layerCluster(stack, 'upper', was);
    return exported(initial.upper, layerNodes('upper', then, was, cluster), cluster, lost);
  },
  imported: (initial, value) => ({ upper: imported(initial.upper, value), lower: initial.lower }),
});

const replicasOf = ({ executedPath, dataPaths, withoutData }: ReplicaSnapshots<unknown>): ReplicaSnapshots<Both> => ({
  executedPath: ['upper', ...executedPath],
  dataPaths: dataPaths.map((path) => ['upper', ...path]),
  withoutData: (initial, state) => ({ upper: withoutData(initial.upper, state.upper), lower: initial.lower }),
});

/** A lower layer without snapshots starts empty, so the upper layer's snapshots must then hold all of its data. */
const snapshotsOf = (stack: Stack, upper: SnapshotParts<unknown>): SnapshotParts<Both> => {
  const lower = stack.systems.lower.parts.snapshots;
  const layers = { upper, lower };
  const fromPeer = (initial: Both, ofPeer: Both): Both => ({
    upper: upper.fromPeer?.(initial.upper, ofPeer.upper),
    lower: lower?.fromPeer?.(initial.lower, ofPeer.lower) ?? initial.lower,
  });
  return {
    ...(upper.fromPeer && (lower === undefined || lower.fromPeer) && { fromPeer }),
    ...(upper.replicas && lower === undefined && { replicas: replicasOf(upper.replicas) }),
    holds: (state) => upper.holds(state.upper),
    usedBytes: (state) => upper.usedBytes?.(state.upper) ?? lower?.usedBytes?.(state.lower),
    ...(upper.portable && { portable: portableOf(stack, upper.portable) }),
    rebased: (state, clock) => ({
      upper: upper.rebased?.(state.upper, clock) ?? state.upper,
      lower: lower?.rebased?.(state.lower, clock) ?? state.lower,
    }),
    restored: (initial, then, was, lost) => {
      const restored = (side: Side): E.Either<string, Beginning<unknown>> => {
        const cluster = layerCluster(stack, side, was);
        const nodes = layerNodes(side, then, was, cluster);
        return layers[side]?.restored(initial[side], nodes, cluster, lost) ?? E.right({ state: initial[side] });
      };
      const [above, below] = [restored('upper'), restored('lower')];
      if (E.isLeft(above)) return above;
      if (E.isLeft(below)) return below;
      const lacks = above.right.lacks ?? below.right.lacks;
      return E.right({
        ...above.right,
        state: { upper: above.right.state, lower: below.right.state },
        ...(lacks && { lacks }),
      });
    },
  };
};

const checksOf = (stack: Stack): Parts => {
  const { systems, routes } = stack;
  const hasService = sides.some((side) => systems[side].parts.service !== undefined);
  const service: Parts['service'] = (constants) => {
    const checks = sides.flatMap((side) => {
      const check = systems[side].parts.service?.(constants[side]);
      return check === undefined ? [] : [{ side, check }];
    });
    return (transition) => {
      for (const { side, check } of checks) {
        const own = layerTransition(stack, side, transition);
        const verdict = own && check(own);
        if (verdict !== undefined) return inLayer(routes.names[side], verdict);
      }
      return undefined;
    };
  };
  return {
    ...(hasService && { service }),
    stepInvariants: sides.flatMap((side) =>
      (systems[side].parts.stepInvariants ?? []).map(({ name, source, check }) => ({
        name: `${routes.names[side]}: ${name}`,
        source,
        check: (before: Both, after: Both) =>
          before[side] === after[side] ? holds : inLayer(routes.names[side], check(before[side], after[side])),
      })),
    ),
  };
};

/** The parts of `stack` that concern one node. */
export const nodeParts = (stack: Stack): Parts => {
  const { systems, routes } = stack;
  const [upper, lower] = [systems.upper.parts, systems.lower.parts];
  const { gateway, snapshots, answersFirst, toleratesClockLeap } = upper;
  const health = stackedHealth({ upper: upper.health, lower: lower.health });
  return {
    ...checksOf(stack),
    ...returningOf(stack),
    ...versionsOf(stack),
    ...userCodeOf(stack),
    ...(health && { health }),
    ...(gateway && { gateway: gatewayOf(gateway) }),
    ...(snapshots && { snapshots: snapshotsOf(stack, snapshots) }),
    ...(answersFirst && {
      answersFirst: (packets) => packets.every((p) => routes.receiver(p) === 'upper') && answersFirst(packets),
    }),
    // The spec of an object has no time, so only a lower layer that objects can keep the clock from leaping.
    ...(toleratesClockLeap && {
      toleratesClockLeap: (state) =>
        toleratesClockLeap(state.upper) && (lower.toleratesClockLeap?.(state.lower) ?? true),
    }),
  };
};
