/**
 * The replicas of IronRSM without their host code: the protocol, what each of its steps must keep, and the constants
 * from a cluster's configuration.
 */
import {
  type ClusterDescription,
  type ConstantsFor,
  foundersOf,
  type NodeDefinition,
} from '../../src/refinement/definition.js';
import type { StepInvariant } from '../../src/refinement/host/host-refinement.js';
import { applicationApart, applications } from '../../src/replication/applications.js';
import type { AnyApplication } from '../../src/replication/shared/application.js';
import { holds, violated } from '../../src/spec/check.js';
import { memberMistakes, parameterMistakes } from '../../src/spec/constants.js';
import { E } from '../../src/spec/prelude.js';
import { comingBack, hasLeft, ironrsmProtocol, isMember, type Replica, votesFirst } from './protocol/protocol.js';
import { replicaHealth } from './refinement/health.js';
import { ballotOrder } from './refinement/history/history.js';
import { batchService } from './refinement/service.js';
import type { RsmTypes } from './refinement/types.js';
import { type Configuration, defaultParameters, type Parameters, parameterTable } from './shared/configuration.js';
import { type Awaited, type Membership, protocolVersion, replicasMax, rsmCodec, versionOf } from './shared/messages.js';

/** What no single parameter shows. */
const mistakesIn = (p: Parameters): readonly string[] => {
  const mistakes: string[] = [];
  const notAbove = (low: keyof Parameters, high: keyof Parameters): void => {
    if (p[low] > p[high]) mistakes.push(`${low} (${p[low]}) must not exceed ${high} (${p[high]})`);
  };
  notAbove('viewTimeoutMs', 'viewTimeoutMsMax');
  notAbove('retransmitPeriodMs', 'retransmitPeriodMsMax');
  if (p.viewTimeoutMs < 2 * p.heartbeatPeriodMs) {
    mistakes.push(
      `viewTimeoutMs (${p.viewTimeoutMs}) must be at least twice heartbeatPeriodMs (${p.heartbeatPeriodMs}), so that a heartbeat can report a suspected leader before the timeout`,
    );
  }
  if (p.pipelineMax >= p.logLengthMax) {
    mistakes.push(`pipelineMax (${p.pipelineMax}) must be below logLengthMax (${p.logLengthMax})`);
  }
  // What a supply holds beyond the log's length is dropped, and asked for again only once the replica stands still.
  notAbove('catchUpOpsMax', 'logLengthMax');
  return mistakes;
};

/** Stands for an application whose module was not loaded: whoever only asks a cluster needs none. */
const notLoaded = (name: string): AnyApplication => {
  const refuse = (): never => {
    throw new Error(`the application ${name} was not loaded`);
  };
  return { name, initial: null, apply: refuse, piece: refuse, join: refuse };
};

const configurationOf = (
  cluster: ClusterDescription,
  app: AnyApplication,
): E.Either<readonly string[], Configuration> => {
  const replicas = foundersOf(cluster.nodes).map((n) => n.address);
  const joined = cluster.nodes.filter((n) => n.joined === true).map((n) => n.address);
  const { administrators } = cluster;
  const mistakes = [
    ...memberMistakes([...replicas, ...joined], 'replica'),
    ...parameterMistakes(parameterTable, cluster.parameters),
  ];
  if (replicas.length < 1 || replicas.length > replicasMax)
    mistakes.push(`a cluster must have 1 to ${replicasMax} replicas, not ${replicas.length}`);
  const parameters: Parameters = { ...defaultParameters, ...cluster.parameters };
  // Of parameters out of their ranges nothing else can be said.
  if (mistakes.length === 0) mistakes.push(...mistakesIn(parameters));
  if (mistakes.length > 0) return E.left(mistakes);
  return E.right({
    ...{ replicas, app, parameters },
    ...(joined.length > 0 && { joined }),
    ...(administrators && { administrators }),
  });
};

/**
 * The constants of a cluster: defaults, and what its configuration says, without an application that is a module of the
 * user's. `Left`: one sentence for each mistake.
 */
export const ironrsmConstants = (cluster: ClusterDescription): E.Either<readonly string[], Configuration> => {
  const name = cluster.application ?? '';
  if (Object.hasOwn(applications, name)) return configurationOf(cluster, applications[name] as AnyApplication);
  // The path of a module.
  if (name.includes('/')) return configurationOf(cluster, notLoaded(name));
  const others = configurationOf(cluster, notLoaded(name));
  const known = `application must be one of ${Object.keys(applications).join(', ')}`;
  return E.left([known, ...(E.isLeft(others) ? others.left : [])]);
};

/** The constants with a copy of the application for `side`. */
const constantsFor: ConstantsFor<Configuration> = async (cluster, side) => {
  const app = await applicationApart(cluster.application ?? '', side);
  return E.isLeft(app) ? E.left([app.left]) : configurationOf(cluster, app.right);
};

const known = new WeakMap<Membership, readonly Awaited[]>();

/** Those whose public keys the log names, for each configuration once. */
export const newcomersIn = (membership: Membership): readonly Awaited[] => {
  let newcomers = known.get(membership);
  if (newcomers === undefined) {
    const { members, awaited } = membership;
    newcomers = [...members, ...(awaited === null ? [] : [awaited])].filter(({ key }) => key !== '');
    known.set(membership, newcomers);
  }
  return newcomers;
};

/** Judged on every node, on every step. */
const stepInvariants: readonly StepInvariant<Replica>[] = [
  {
    name: "a replica's promise and position never go back",
    source: 'IronFleet RSL, CommonProof: MaxBal and OpsComplete are monotonic',
    check: (before, after) => {
      const promised = ballotOrder(before.acceptor.maxBal, after.acceptor.maxBal) <= 0;
      const executed = before.executor.opsComplete <= after.executor.opsComplete;
      const truncated = before.acceptor.truncationPoint <= after.acceptor.truncationPoint;
      if (promised && executed && truncated) return holds;
      return violated('STEP_INVARIANT', "a replica's promise and position never go back", {
        promised,
        executed,
        truncated,
      });
    },
  },
];

/** What every replica is. */
export const ironrsmNodes: NodeDefinition<RsmTypes> = {
  protocol: ironrsmProtocol,
  codec: rsmCodec,
  constants: ironrsmConstants,
  constantsFor,
  agreed: ({ app }) => ({ application: `${app.name} ${app.version ?? 1}` }),
  openerOf: (message) => (message.tag === 'open' ? message.opener : undefined),
  returning: {
    from: comingBack,
    isIn: isMember,
    hasLeft,
    newcomers: ({ executor }) => newcomersIn(executor.machine.membership),
    parameters: ({ executor }) => executor.machine.membership.limits,
  },
  fixed: ['constants'],
  varying: ['app', 'version', 'pausedMs'],
  toleratesClockLeap: ({ executor }) => versionOf(executor.machine.membership) >= 2,
  versions: {
    current: protocolVersion,
    // What version 2 adds to the state is absent until the switch, so there is nothing to migrate or revert.
    earlier: { 1: {} },
    switchover: {
      message: (version) => ({ tag: 'upgrade', version }),
      active: ({ executor }) => versionOf(executor.machine.membership),
    },
  },
  stepInvariants,
  service: batchService,
  health: replicaHealth,
  answersFirst: votesFirst,
};
