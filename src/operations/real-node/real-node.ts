/** Starts a `Node` on this machine: its UDP socket, file system, clocks and random numbers. */

import { randomInt } from 'node:crypto';
import { directoryProblem, restrictToOwner } from '../../host/directories.js';
import { type Disk, overwriteFile, systemDisk } from '../../host/disk.js';
import type { JournalHeader } from '../../host/journal/index.js';
import { realTime } from '../../host/real-time.js';
import { packedChargesVersion } from '../../key-value/quota.js';
import { limitSlabs } from '../../key-value/slabs.js';
import { wireVersion } from '../../network/frame.js';
import { openTransport, pacingDefaults, type Transport } from '../../network/transport.js';
import { wireName } from '../../network/wire-name.js';
import { AuditJournal } from '../../node/audit-journal.js';
import { type ControlProtocol, type ControlReceiver, ControlTable } from '../../node/bootstrap/control-table.js';
import { drawNumber } from '../../node/bootstrap/draw.js';
import type { Term } from '../../node/bootstrap/messages.js';
import { OutdatedPeers } from '../../node/bootstrap/outdated-peers.js';
import { type Environment, every, type NodeStorage } from '../../node/environment.js';
import { realMachine } from '../../node/machine.js';
import { Node } from '../../node/node.js';
import { diskFailure, type NodeListener } from '../../node/node-events.js';
import { journalIdentity } from '../../node/node-journal.js';
import { NodeJudge } from '../../node/node-judge.js';
import { timed, timedDisk, timedHost } from '../../node/node-times.js';
import type { NodeStart } from '../../node/phases/context.js';
import { canReturn, isNewAmong, objectionToAutoJoin, objectionToJoin } from '../../node/rejoin-rules.js';
import { DirectoryLock } from '../../node/storage/directory-lock.js';
import { DirectoryWatch } from '../../node/storage/directory-watch.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { isMarkedJoining } from '../../node/storage/joining-mark.js';
import { replayFor } from '../../node/storage/replay.js';
import type { SnapshotParts } from '../../node/storage/snapshot-parts.js';
import { processCpuMs } from '../../platform/cpu-time.js';
import { isResourceFault, type Problem, reworded } from '../../platform/problem.js';
import { letsForgottenIn, type Side, type SystemDefinition } from '../../refinement/definition.js';
import { traceBytesMax, traceStepsMax } from '../../refinement/host/host-judge.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { currentVersion } from '../../refinement/versions.js';
import { findExport } from '../../services/modules/modules.js';
import { administratorAliases } from '../../spec/administrator-aliases.js';
import { seedMax } from '../../spec/boot.js';
import { servedDefaultOf } from '../../spec/constants.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { NodeAccess } from '../admin/access/node-access.js';
import { clusterSettingsOf } from '../admin/cluster-settings.js';
import { releaseQuestion } from '../admin/reports/release-question.js';
import { ReportServer } from '../admin/reports/report-server.js';
import { CopyServer } from '../backup/copy-server.js';
import { copiedNode } from '../backup/log-snapshot.js';
import type { CodeGuard } from '../builds/guard/code-guard.js';
import { withBuilds } from '../builds/with-builds.js';
import type { ClusterConfig, SystemShape } from '../config/cluster-file.js';
import {
  defaultStoreBytes,
  memoryBudget,
  monitorDefaults,
  peerQueueBytes,
  queueDefaults,
  spareMeter,
} from '../config/memory-limit.js';
import { runtimeParameterTable } from '../config/runtime-parameters.js';
import type { ProcessLimiter } from '../limiter/process-limiter.js';
import { diskQuotaOf, retentionDefaults } from './disk-quota.js';
import { bootstrapProblem, rejoinProblem, type WithMembers } from './rejoin-check.js';
import { InitViolation, reportedProblem, type ServeOptions } from './serve-options.js';

/**
 * How long a removed member of a group keeps running. A leader's last append may still wait for its disk, or be lost.
 * If it exited at once, the followers of a removed group would never learn of the last commit.
 */
const groupLingerMs = 3000;

interface ControlServer extends ControlProtocol {
  close(): void;
}

/** A node that has recovered and is entering its cluster. */
export interface RealNode<T extends HostTypes> {
  readonly node: Node<T>;
  /** The host's copy. */
  readonly constants: T['constants'];
  readonly transport: Transport<T['message']>;
  readonly access: NodeAccess<T>;
  /** Adds a receiver of control messages, which is closed with the node. */
  readonly addServer: (name: ControlReceiver, server: ControlServer) => void;
  /** Frees the address and the data directory. May be called again. */
  readonly close: () => Promise<void>;
}

interface Request<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterConfig;
  readonly options: ServeOptions;
  readonly terms: readonly Term[];
}

/** Settles the start of a node. `resolve` takes the reason why it cannot start, if there is one. */
interface Outcome {
  readonly resolve: (problem: Problem | undefined) => void;
  readonly reject: (error: unknown) => void;
}

const constantsOf = async <T extends HostTypes>(
  { definition, config }: Request<T>,
  side: Side,
): Promise<T['constants']> => {
  const constants = await definition.constantsFor(config, side);
  if (E.isLeft(constants))
    throw new Error(`the ${side} cannot load the constants that the host uses: ${constants.left.join()}`);
  return constants.right;
};

/** Throws an `InitViolation`, before the node has touched its data directory. */
const judgeFor = async <T extends HostTypes>(
  request: Request<T>,
  hostConstants: T['constants'],
): Promise<NodeJudge<T>> => {
  const { definition } = request;
  const { me, check, monitor } = request.options;
  const judge = new NodeJudge({
    definition,
    me,
    hostConstants,
    constants: await constantsOf(request, 'judge'),
    thoroughness: check === 'off' ? 'off' : 'changed',
    sharesValues: true,
    monitor,
    service: check === 'off' ? undefined : definition.service?.(await constantsOf(request, 'service')),
  });
  const init = judge.checkInitialState();
  if (E.isLeft(init)) throw new InitViolation(init.left);
  return judge;
};

/** A node with an audit journal keeps the usual defaults, because an audit needs equal ones in all journals. */
const budgetsMonitor = <T extends HostTypes>({ monitor }: SystemDefinition<T>, options: ServeOptions): boolean =>
  monitor !== undefined && options.monitor !== 'off' && options.journal === undefined;

/** Applies the memory budget to this process's slabs, and to the parameters that `config` does not set. */
const withinBudget = (
  config: ClusterConfig,
  shape: SystemShape,
  isMonitored: boolean,
  { memoryBytesMax }: ServeOptions,
): ClusterConfig => {
  const budget = memoryBudget();
  limitSlabs(budget.slabBytes);
  const ofMonitor = isMonitored ? monitorDefaults(shape.parameters, budget) : {};
  const ofDisk = retentionDefaults(shape.parameters, budget, memoryBytesMax);
  return {
    ...config,
    parameters: { ...queueDefaults(shape.parameters, budget), ...ofDisk, ...ofMonitor, ...config.parameters },
  };
};

/** The system with its stored builds, and the configuration with this process's defaults. */
const requestFor = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  shape: SystemShape,
  config: ClusterConfig,
  options: ServeOptions,
): Pick<Request<T>, 'definition' | 'config' | 'options'> => ({
  definition: withBuilds(definition, { directory: options.dataDir, isNode: true }),
  config: withinBudget(withServedDefaults(config, shape, options), shape, budgetsMonitor(definition, options), options),
  options,
});

/** A node with an audit journal gets none: an audit needs equal parameters in all journals, including older ones. */
const withServedDefaults = (config: ClusterConfig, shape: SystemShape, { journal }: ServeOptions): ClusterConfig => {
  if (journal !== undefined) return config;
  const parameters = { ...config.parameters };
  for (const [name, parameter] of Object.entries(shape.parameters)) {
    const served = servedDefaultOf(parameter);
    if (served !== undefined) parameters[name] ??= served;
  }
  return { ...config, parameters };
};

const openSocket = <T extends HostTypes>(
  { definition, config, options }: Omit<Request<T>, 'terms'>,
  shape: SystemShape,
  access: NodeAccess<T>,
  members: () => readonly EndPoint[],
): Promise<E.Either<string, Transport<T['message']>>> => {
  const known = [...config.nodes.map(({ address }) => address), ...(config.administrators ?? [])];
  const spareBytes = spareMeter();
  const clients = {
    bytesMax: memoryBudget().transferBytes,
    // Log, codecs and judge make about eight copies of a request.
    borrowedBytesMax: () => spareBytes() / 8,
    peers: () => [...known, ...members()],
  };
  return openTransport({
    reassembly: { clients },
    pacing: {
      clients,
      queuedBytesMax: peerQueueBytes(shape.parameters, memoryBudget(), pacingDefaults.queuedBytesMax),
    },
    bind: options.me,
    names: { ...options.names, known, members },
    clusterName: wireName(config.cluster, definition.wireName ?? definition.name),
    codec: definition.refinement.codec,
    ...config.network,
    // Avoids reusing IDs after a restart, provided that a node chunks fewer than 16 messages per millisecond.
    messageIdBase: Date.now() * 16,
    nowMs: realTime.nowMs,
    member: true,
    keys: access.memberKeys?.forTransport,
    sourceFor: access.sourceFor,
    targetFor: access.targetFor,
    openerOf: definition.openerOf,
    onOtherBuild: options.onOtherBuild,
    onBindError: (code) => {
      if (isResourceFault({ code })) options.onProblem?.('resourceFault');
    },
    ...(options.dgram && { dgram: options.dgram }),
  });
};

const outdatedPollMs = 200;

/** Cuts the node off from its peers of releases before 0.8.0. `members` may include the node itself. */
const outdatedPeersOn = <M>(
  transport: Transport<M>,
  { nodes }: ClusterConfig,
  members: () => readonly EndPoint[],
  { me, onOldRelease }: ServeOptions,
): OutdatedPeers =>
  new OutdatedPeers({
    peers: () =>
      [...new Set([...nodes.map(({ address }) => address), ...members()])].filter((address) => address !== me),
    send: (target, message) => transport.sendAside(target, message),
    release: releaseQuestion,
    repeat: (work) => every(realTime, outdatedPollMs, work),
    onChange: (peer, isOutdated) => {
      transport.ignore(peer, isOutdated);
      if (isOutdated) onOldRelease?.(peer);
    },
  });

const environmentOn = <T extends HostTypes>(
  transport: Transport<T['message']>,
  control: ControlTable,
  { definition, config, options: { me, journal: directory, times, memoryBytesMax } }: Request<T>,
  codeCheck: CodeGuard<T> | undefined,
): Environment<T> => ({
  transport,
  control,
  codeCheck,
  wireVersion,
  machine: realMachine,
  timers: realTime,
  askPeriodMs: 100,
  afterStep: process.nextTick,
  draw: drawNumber,
  memoryLimit: {
    bytes: memoryBytesMax ?? defaultStoreBytes(config.application),
    isDefault: memoryBytesMax === undefined,
    // Until then, each receiver gets its own snapshot, and a node may still roll back to a build that needs more heap.
    before: { version: packedChargesVersion, bytes: memoryBytesMax ?? memoryBudget().storeBytes },
  },
  drawSeed: () => randomInt(seedMax + 1),
  trace: { stepsMax: traceStepsMax, bytesMax: traceBytesMax },
  openJournal:
    directory === undefined
      ? undefined
      : (kept) => AuditJournal.open({ config, me, directory, protocolVersion: currentVersion(definition), kept }),
  probes: {
    aroundLoop: (parts) =>
      times === undefined
        ? parts
        : { ...parts, host: timedHost(parts.host, times), judge: timed(parts.judge, times.judge) },
  },
});

/** `undefined` for a system that runs no user's code. */
const guardFor = async <T extends HostTypes>(
  request: Request<T> & Pick<RealNode<T>, 'constants'>,
  judge: NodeJudge<T>,
  transport: Transport<T['message']>,
  onLateObjection: (why: Problem) => void,
): Promise<CodeGuard<T> | undefined> => {
  const { userCode } = request.definition;
  if (userCode === undefined || (userCode.machineOf && !userCode.machineOf(judge.constants))) return undefined;
  const { CodeGuard } = await import('../builds/guard/code-guard.js');
  const { constants } = judge;
  return new CodeGuard({ ...request, constants, transport, userState: () => judge.userState, onLateObjection });
};

/** For a system that runs a user's code. */
const limiterFor = async <T extends HostTypes>(
  { definition, config, options }: Request<T>,
  constants: T['constants'],
  closeWithNode: (limiter: ProcessLimiter) => void,
): Promise<ProcessLimiter> => {
  const { ProcessLimiter } = await import('../limiter/process-limiter.js');
  const { serviceCodeOf } = await import('../builds/service-code.js');
  const { dataDir: directory, onCallAborted, onCrashFound } = options;
  const limiter = new ProcessLimiter({
    cpuMsMax: config.requestCpuMsMax ?? runtimeParameterTable.requestCpuMsMax[0],
    directory,
    isRestart: directory !== undefined && hasIdentity(systemDisk, directory),
    onCallAborted,
    onCrashFound,
  });
  const code = serviceCodeOf(definition.userCode?.machineOf?.(constants));
  if (code !== undefined) code.deployment.limiter = limiter;
  closeWithNode(limiter);
  return limiter;
};

const storageIn = <T extends HostTypes>(
  disk: Disk,
  directory: string,
  { definition, config, options, terms }: Request<T>,
  judge: NodeJudge<T>,
  guard: CodeGuard<T> | undefined,
  { reject }: Outcome,
): NodeStorage<T> => {
  const { me, onStateNotWritten } = options;
  const identity = journalIdentity(config, me);
  const userState = guard && judge.userState !== undefined ? () => judge.userState : undefined;
  const isSystem = (value: unknown): boolean => 'parts' in Object(value) && Object(value).name === config.system;
  const isUsersModule = findExport(isSystem) !== undefined;
  const replayOf = async (header: JournalHeader) =>
    replayFor(definition, directory, (await guard?.replayHeader(header)) ?? header);
  return {
    parts: {
      definition,
      constants: judge.constants,
      userState,
      hasUnversionedSteps: isUsersModule && !(userState && definition.versions?.switchover),
      me,
      terms,
      disk,
      directory,
      identity,
      owner: identity,
      draw: drawNumber,
      wallMs: Date.now,
      soon: realTime.soon,
      cpuMs: processCpuMs,
      afterStep: queueMicrotask,
      waits: true,
      onStateNotWritten,
      quotaOf: (state) => diskQuotaOf(definition.health?.state?.(state), options.memoryBytesMax),
      onStateChanged: options.acceptChangedCode === true ? (message) => options.onCodeChanged?.(message) : undefined,
    },
    mayRejoin: letsForgottenIn(definition) && canReturn(definition, config, { ...options, join: true }),
    repairs: options.repair,
    acceptsCopy: options.acceptCopy,
    overridesRefusal: (options.monitor ?? 'stop') !== 'stop',
    overwrite: overwriteFile,
    hasPast: hasIdentity(disk, directory),
    loadReplay: (header, done) => void replayOf(header).then(done).catch(reject),
    proceed: (callback) => void Promise.resolve().then(callback).catch(reject),
    // An operator or an earlier release may have created the directory with wider permissions.
    onOpened: () => restrictToOwner(directory),
    writeProblem: () => {
      const problem = directoryProblem(directory);
      return problem && reworded(problem, (why) => `its data directory ${directory} cannot be written: ${why}`);
    },
  };
};

/** Until the node has recovered, a failure is the outcome of its start. Later ones go to the caller's callbacks. */
const listenerFor = <T extends HostTypes>(
  { definition, config, options }: Request<T>,
  outcome: Outcome,
): NodeListener => {
  let hasRecovered = false;
  const asRefusal = (message: string): void => {
    const refused = { violation: diskFailure(message), step: 0, goesOn: false, trace: () => undefined };
    options.onRefusing?.(refused);
    options.onRefused(refused);
  };
  return {
    ...options,
    onRecovered: (isRestart) => {
      hasRecovered = true;
      options.onRecovered?.(isRestart);
      outcome.resolve(undefined);
    },
    onCannotStart: (why) => {
      if (hasRecovered) setImmediate(options.onFolderFault ?? asRefusal, reportedProblem(options, why));
      else outcome.resolve(why);
    },
    onRefusing: (refused) => {
      if (hasRecovered || refused.goesOn) options.onRefusing?.(refused);
    },
    onRefused: (refused) => {
      if (hasRecovered || refused.goesOn) options.onRefused(refused);
      else outcome.reject(new InitViolation(refused.violation));
    },
    onLeft: () => {
      const isInGroup = config.nodes.some(({ address, group }) => address === options.me && group !== undefined);
      if (!isInGroup) return options.onLeft?.();
      options.onRemovedFromGroup?.();
      setTimeout(() => options.onLeft?.(), groupLingerMs).unref();
    },
    onExcluded: (refusal) => options.onExcluded(refusal, canReturn(definition, config, { ...options, join: true })),
  };
};

/** Why the node cannot start as it is: it has lost its state, `--join` does not apply, or it may not bootstrap. */
const objectionTo = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  system: WithMembers,
  config: ClusterConfig,
  options: ServeOptions,
  isRelaunch: boolean,
): Promise<string | undefined> => {
  // The question goes through this machine's sockets, which do not reach nodes on another `dgram`.
  const asksPeers = options.dgram === undefined && !isRelaunch;
  return (
    (await options.objection()) ??
    (asksPeers ? await rejoinProblem(config, system, letsForgottenIn(definition), options) : undefined) ??
    objectionToJoin(definition, config, options) ??
    bootstrapProblem(config, canReturn(definition, config, { ...options, join: true }), options)
  );
};

/** How the node enters its cluster, given the result of `objectionTo`. `Left`: why it cannot start. */
const entryOf = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: ClusterConfig,
  { me, dataDir, join: joins = false, autoJoin = false, consent }: ServeOptions,
  objection: string | undefined,
): E.Either<string, Pick<NodeStart<T>, 'joins' | 'autoJoins' | 'hasLostState' | 'mayRejoin' | 'mayFound'>> => {
  const unsupported = autoJoin ? objectionToAutoJoin(definition) : undefined;
  if (unsupported !== undefined) return E.left(unsupported);
  const mayRejoin = canReturn(definition, config, { me, dataDir, join: joins || autoJoin });
  if (objection !== undefined && !(letsForgottenIn(definition) && mayRejoin)) return E.left(objection);
  // A cluster that is too small to readmit a node may still grow, so its nodes start as they do without the flag.
  const autoJoins = autoJoin && mayRejoin;
  const wasJoining = autoJoins && dataDir !== undefined && isMarkedJoining({ disk: systemDisk, directory: dataDir });
  const hasLostState = objection !== undefined || joins || wasJoining;
  if (!hasLostState && !autoJoin && consent?.isGiven() === false)
    return E.left(consent.request(canReturn(definition, config, { me, dataDir, join: true })));
  return E.right({ joins, autoJoins, mayRejoin, hasLostState, mayFound: consent?.isGiven });
};

/** Locks the data directory. Returns why the node cannot start, if it cannot. */
const lockProblem = (
  lock: DirectoryLock,
  { dataDir, acceptUnlocked, onUnlocked }: ServeOptions,
): string | undefined => {
  const outcome = dataDir === undefined ? 'taken' : lock.take(dataDir);
  if (outcome === 'taken') return undefined;
  if (outcome === 'held')
    return `its data directory ${dataDir} is in use by another process. Stop that process, or choose another directory`;
  const why = `its data directory ${dataDir} cannot be locked, so a second process could corrupt it. Locking needs a file system with flock, and the package koffi or the program flock`;
  if (acceptUnlocked !== true) return `${why}. If no other process can use the directory, pass --accept-unlocked`;
  onUnlocked?.(why);
  return undefined;
};

/** The cluster as the system sees it, and the host's constants. `Left`: why the node cannot start. */
const prepare = async <T extends HostTypes>(
  // Neither the system nor the journals get the secret key.
  { definition, config: { keys, administrators, ...rest }, options }: Omit<Request<T>, 'terms'>,
  shape: SystemShape,
  access: NodeAccess<T>,
  hasLostState: boolean,
): Promise<E.Either<string, Request<T> & Pick<RealNode<T>, 'constants'>>> => {
  const settled = await access.settle(options.dataDir, hasLostState || isNewAmong(rest.nodes, options.me));
  if (E.isLeft(settled)) return settled;
  const initial = { ...rest, ...(settled.right && { administrators: settled.right }) };
  const withAliases = { ...rest, administrators: [...(settled.right ?? []), ...administratorAliases] };
  const config = shape.changesAdministrators === true ? withAliases : initial;
  const loaded = await definition.constantsFor(config, 'host');
  if (E.isLeft(loaded)) return E.left(loaded.left.join('; '));
  const constants = loaded.right;
  return E.right({
    definition,
    config,
    options,
    constants,
    terms: clusterSettingsOf(initial, shape, definition.agreed(constants)),
  });
};

/**
 * Opens the node's socket and recovers its data. `Left`: why it cannot start. Throws an `InitViolation` if the host's
 * first state is not the protocol's, and the protocol may not take over. `isRelaunch`: this process has started the
 * node before, so the members may have added it although it has no state yet.
 */
export const startRealNode = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  shape: SystemShape & WithMembers,
  withKeys: ClusterConfig,
  options: ServeOptions,
  isRelaunch: boolean,
  snapshots: SnapshotParts<T['state']> | undefined,
): Promise<E.Either<string, RealNode<T>>> => {
  const { dataDir, times, holdVersion, versionMin } = options;
  const access = new NodeAccess<T>(withKeys, shape, options.me);
  const given = requestFor(definition, shape, withKeys, options);
  let node: Node<T> | undefined;
  let guard: CodeGuard<T> | undefined;
  let watch: DirectoryWatch | undefined;
  const opened = await openSocket(given, shape, access, () => node?.members ?? []);
  if (E.isLeft(opened)) return opened;
  const transport = opened.right;
  transport.inbox.crowdedBytes = memoryBudget().queueBytes;
  access.attach(transport);
  const control = new ControlTable();
  const servers: Pick<ControlServer, 'close'>[] = [];
  const addServer: RealNode<T>['addServer'] = (name, server) => void servers.push(control.set(name, server));
  control.set('reports', new ReportServer(transport, access.readers, options.report));
  const copied = copiedNode(definition, snapshots, () => node, options.me);
  addServer('copies', new CopyServer(transport, access.readers, dataDir, copied));
  addServer('access', access);
  const outdated = outdatedPeersOn(transport, withKeys, () => node?.versionMembers ?? [], options);
  addServer('outdated', outdated);
  transport.onAside((source, bytes) => control.receive(source, bytes));
  const lock = new DirectoryLock();
  const close = async (): Promise<void> => {
    node?.close();
    for (const server of servers) server.close();
    watch?.stop();
    await transport.close();
    lock.release();
  };

  const recover = async (): Promise<E.Either<string, RealNode<T>>> => {
    const objection = await objectionTo(definition, shape, withKeys, options, isRelaunch);
    const entry = entryOf(definition, withKeys, options, objection);
    if (E.isLeft(entry)) return entry;
    const { hasLostState, mayRejoin } = entry.right;
    const prepared = await prepare(given, shape, access, hasLostState);
    if (E.isLeft(prepared)) return prepared;
    const { constants, ...request } = prepared.right;
    const cluster = request.config;
    const judge = await judgeFor(request, constants);
    const unlocked = lockProblem(lock, options);
    if (unlocked !== undefined) return E.left(unlocked);
    guard = await guardFor(prepared.right, judge, transport, (why) => node?.refuseStart(why));
    if (guard !== undefined) addServer('codeGuard', guard);
    const checked = await guard?.prepare(mayRejoin);
    if (checked !== undefined && E.isLeft(checked)) return checked;
    const limiter = guard && (await limiterFor(request, constants, (made) => servers.push(made)));
    const terms = guard?.settledTerms(request.terms) ?? request.terms;
    if (dataDir !== undefined) access.store(dataDir);
    return new Promise((resolve, reject) => {
      const started = () => E.right({ node: made, constants, transport, access, addServer, close });
      const refused = (why: Problem) => E.left(reportedProblem(options, guard?.explain(why) ?? why));
      const outcome: Outcome = { resolve: (why) => resolve(why === undefined ? started() : refused(why)), reject };
      const setup = { definition, cluster, terms, judge, allowsUnderstudy: options.understudy === true };
      const environment = { ...environmentOn(transport, control, request, guard), limiter };
      const made: Node<T> = new Node(setup, environment, listenerFor(request, outcome));
      node = made;
      access.watch(made);
      let storage: NodeStorage<T> | undefined;
      if (dataDir !== undefined) {
        watch = new DirectoryWatch(times ? timedDisk(times) : systemDisk, dataDir, (error) => made.diskFailed(error));
        storage = storageIn(watch.disk, dataDir, { ...request, terms }, judge, guard, outcome);
      }
      outdated.start();
      made.start({ ...entry.right, storage, holdVersion, versionMin });
    });
  };

  const recovered = await recover().catch(async (error: unknown) => {
    await close();
    throw error;
  });
  if (E.isLeft(recovered)) await close();
  else watch?.start();
  return recovered;
};
