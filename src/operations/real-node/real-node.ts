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
import type { Environment, NodeStorage } from '../../node/environment.js';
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
import { Volume } from '../../node/storage/volume.js';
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
import { ReportServer } from '../admin/reports/report-server.js';
import { CopyServer } from '../backup/copy-server.js';
import { copiedNode } from '../backup/log-snapshot.js';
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
import type { CodeChecks } from './code-checks.js';
import { diskQuotaOf, retentionDefaults, withinVolume } from './disk-quota.js';
import { bootstrapProblem, rejoinProblem, type WithMembers } from './rejoin-check.js';
import { ReleaseFence } from './release-fence.js';
import { awaitSelfRepair } from './self-repair.js';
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
  { memoryBytesMax, dataDir, journal }: ServeOptions,
): ClusterConfig => {
  // An audit needs equal parameters in all journals, and the nodes' volumes may differ.
  const budget = withinVolume(memoryBudget(), journal === undefined ? dataDir : undefined);
  limitSlabs(budget.slabBytes);
  const ofMonitor = isMonitored ? monitorDefaults(shape.parameters, budget) : {};
  const ofDisk = retentionDefaults(shape.parameters, budget, memoryBytesMax);
  return {
    ...config,
    parameters: { ...queueDefaults(shape.parameters, budget), ...ofDisk, ...ofMonitor, ...config.parameters },
  };
};

/** The system with what its data says about its code, and the configuration with this process's defaults. */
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
  const budget = withinVolume(memoryBudget(), options.dataDir);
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
      queuedBytesMax: peerQueueBytes(shape.parameters, budget, pacingDefaults.queuedBytesMax),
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

/** `members` may include the node itself. */
const fenceOn = <M>(
  transport: Transport<M>,
  { nodes }: ClusterConfig,
  members: () => readonly EndPoint[],
  { me, onOldRelease }: ServeOptions,
): ReleaseFence =>
  new ReleaseFence({
    peers: () =>
      [...new Set([...nodes.map(({ address }) => address), ...members()])].filter((address) => address !== me),
    send: (target, message) => transport.sendAside(target, message),
    onChange: (peer, release) => {
      transport.ignore(peer, release !== undefined);
      if (release !== undefined) onOldRelease?.(peer, release);
    },
  });

/** The receivers of control messages that every node has. `servers` must be closed with the node. */
const controlOn = <T extends HostTypes>(
  transport: Transport<T['message']>,
  access: NodeAccess<T>,
  { definition, config, options }: Omit<Request<T>, 'terms'>,
  snapshots: SnapshotParts<T['state']> | undefined,
  node: () => Node<T> | undefined,
): Pick<RealNode<T>, 'addServer'> & {
  readonly control: ControlTable;
  readonly servers: Pick<ControlServer, 'close'>[];
  readonly fence: ReleaseFence;
} => {
  const control = new ControlTable();
  const servers: Pick<ControlServer, 'close'>[] = [];
  const addServer: RealNode<T>['addServer'] = (name, server) => void servers.push(control.set(name, server));
  control.set('reports', new ReportServer(transport, access.readers, options.report));
  const copied = copiedNode(definition, snapshots, node, options.me);
  addServer('copies', new CopyServer(transport, access.readers, options.dataDir, copied));
  addServer('access', access);
  const fence = fenceOn(transport, config, () => node()?.versionMembers ?? [], options);
  control.set('fence', fence);
  transport.onAside((source, bytes) => control.receive(source, bytes));
  return { control, servers, addServer, fence };
};

const environmentOn = <T extends HostTypes>(
  transport: Transport<T['message']>,
  control: ControlTable,
  { definition, config, options: { me, journal: directory, times, memoryBytesMax } }: Request<T>,
  volume: Volume | undefined,
): Environment<T> => ({
  transport,
  control,
  wireVersion,
  machine: realMachine,
  timers: realTime,
  askPeriodMs: 100,
  afterStep: process.nextTick,
  draw: drawNumber,
  memoryLimit: {
    bytes: memoryBytesMax ?? defaultStoreBytes(config.application),
    isDefault: memoryBytesMax === undefined,
    get volumeBytes() {
      return volume?.limitBytes;
    },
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

const runsUserCode = <T extends HostTypes>({ userCode }: SystemDefinition<T>, constants: T['constants']): boolean =>
  userCode !== undefined && (userCode.machineOf === undefined || userCode.machineOf(constants) !== undefined);

/** A peer may have named a first version that the configured code has retired. */
const settledTerms = <T extends HostTypes>({ definition, terms }: Request<T>, constants: T['constants']): Term[] => {
  const agreed = definition.agreed(constants);
  return terms.map((term) => ({ ...term, value: agreed[term.name] ?? term.value }));
};

const mayReplaceState = <T extends HostTypes>({ definition, config, options }: Request<T>): boolean =>
  letsForgottenIn(definition) && canReturn(definition, config, { ...options, join: true });

/** Waits if the node's state differed. Call it before the code guard asks the peers, which may not run yet. */
const withRepair = async <T extends HostTypes>(
  request: Request<T>,
  parts: Parameters<typeof awaitSelfRepair>[2],
): Promise<Request<T>> => {
  const { config, options } = request;
  const repair =
    options.repair === true || (mayReplaceState(request) && (await awaitSelfRepair(config, options, parts)));
  return { ...request, options: { ...options, repair } };
};

const volumeOf = <T extends HostTypes>(
  { dataDir: directory, times, check }: ServeOptions,
  node: () => Node<T> | undefined,
): Volume | undefined =>
  directory === undefined
    ? undefined
    : new Volume({
        disk: times ? timedDisk(times) : systemDisk,
        directory,
        storeBytes: () => node()?.health?.memory?.usedBytes ?? 0,
        writesCheckpoints: check !== 'off',
        isRunning: () => (node()?.steps ?? 0) > 0,
      });

const storageIn = <T extends HostTypes>(
  disk: Disk,
  volume: Volume,
  request: Request<T>,
  judge: NodeJudge<T>,
  code: CodeChecks<T> | undefined,
  { reject }: Outcome,
): NodeStorage<T> => {
  const { directory } = volume;
  const { definition, config, options, terms } = request;
  const { me, onStateNotWritten } = options;
  const identity = journalIdentity(config, me);
  const userState = judge.userState === undefined ? undefined : code?.digestedState;
  const isSystem = (value: unknown): boolean => 'parts' in Object(value) && Object(value).name === config.system;
  const isUsersModule = findExport(isSystem) !== undefined;
  const replayOf = async (header: JournalHeader) =>
    replayFor(definition, directory, (await code?.replayHeader(header)) ?? header);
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
      busyMs: () => options.times?.calls?.sumMs ?? 0,
      onStateNotWritten,
      quotaOf: (state) => diskQuotaOf(definition.health?.state?.(state), options.memoryBytesMax),
      roomBytes: () => volume.roomBytes,
      onStateChanged: options.acceptChangedCode === true ? (message) => options.onCodeChanged?.(message) : undefined,
    },
    mayRejoin: mayReplaceState(request),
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
  const why = `its data directory ${dataDir} cannot be locked, so a second process could corrupt it. Locking needs a file system with flock, and the package koffi`;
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
  const { dataDir, holdVersion, versionMin } = options;
  const access = new NodeAccess<T>(withKeys, shape, options.me);
  const given = requestFor(definition, shape, withKeys, options);
  let node: Node<T> | undefined;
  let watch: DirectoryWatch | undefined;
  let volume: Volume | undefined;
  const opened = await openSocket(given, shape, access, () => node?.members ?? []);
  if (E.isLeft(opened)) return opened;
  const transport = opened.right;
  transport.inbox.crowdedBytes = memoryBudget().queueBytes;
  access.attach(transport);
  const { control, servers, addServer, fence } = controlOn(transport, access, given, snapshots, () => node);
  const lock = new DirectoryLock();
  const close = async (): Promise<void> => {
    node?.close();
    for (const server of [...servers, volume]) server?.close();
    watch?.stop();
    await transport.close();
    lock.release();
  };

  const recover = async (): Promise<E.Either<string, RealNode<T>>> => {
    const objection = await objectionTo(definition, shape, withKeys, options, isRelaunch);
    const entry = entryOf(definition, withKeys, options, objection);
    if (E.isLeft(entry)) return entry;
    const prepared = await prepare(given, shape, access, entry.right.hasLostState);
    if (E.isLeft(prepared)) return prepared;
    const { constants, ...request } = prepared.right;
    const judge = await judgeFor(request, constants);
    const unlocked = lockProblem(lock, options);
    if (unlocked !== undefined) return E.left(unlocked);
    volume = volumeOf(options, () => node);
    const repaired = await withRepair(request, { transport, control });
    const checked = runsUserCode(definition, judge.constants)
      ? await (await import('./code-checks.js')).codeChecksFor({
          ...request,
          judge,
          transport,
          mayRejoin: entry.right.mayRejoin,
          listen: (receiver) => control.set('codeGuard', receiver),
          closeWithNode: (part) => servers.push(part),
          onLateObjection: (why) => node?.refuseStart(why),
        })
      : E.right(undefined);
    if (E.isLeft(checked)) return checked;
    const code = checked.right;
    const terms = settledTerms(request, judge.constants);
    if (dataDir !== undefined) access.store(dataDir);
    const { senderOf } = access;
    return new Promise((resolve, reject) => {
      const started = () => E.right({ node: made, constants, transport, access, addServer, close });
      const refused = (why: Problem) => E.left(reportedProblem(options, code?.explain(why) ?? why));
      const outcome: Outcome = { resolve: (why) => resolve(why === undefined ? started() : refused(why)), reject };
      const setup = { definition, cluster: request.config, terms, judge, allowsUnderstudy: !!options.understudy };
      const environment = { ...environmentOn(transport, control, request, volume), ...code?.environment, senderOf };
      const made: Node<T> = new Node(setup, environment, listenerFor(request, outcome));
      node = made;
      access.watch(made);
      watch = volume && new DirectoryWatch(volume.disk, volume.directory, (error) => made.diskFailed(error));
      const storage = volume && watch && storageIn(watch.disk, volume, { ...repaired, terms }, judge, code, outcome);
      fence.start();
      made.start({ ...entry.right, storage, holdVersion, versionMin });
    });
  };

  const recovered = await recover().catch(async (error: unknown) => {
    await close();
    throw error;
  });
  if (E.isLeft(recovered)) await close();
  else for (const part of [watch, volume]) part?.start();
  return recovered;
};
