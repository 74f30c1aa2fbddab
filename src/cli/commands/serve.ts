/** `ironkeel serve`: runs one node of a cluster until a signal or its judge stops it. */

import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import type { EtcdPort } from '../../etcd/server/port.js';
import type { RespGateway, RespPort } from '../../gateway/server.js';
import { packageVersion } from '../../harness/package-root.js';
import { Parent } from '../../harness/processes/parent.js';
import { systemDisk } from '../../host/disk.js';
import { folderProblem, privateFileMode, reportsResourceFault } from '../../host/folder.js';
import { runInMemory } from '../../protocol/purity/pure.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { hasIdentity } from '../../storage/identity.js';
import { groupWarnings } from '../../system/cluster-file/groups.js';
import type { Runner } from '../../system/define-system.js';
import { memoryBudget } from '../../system/memory-limit.js';
import { type Log, type LogLevel, logLevels, type NodeEvents } from '../../system/monitoring/events.js';
import { NodeObserver } from '../../system/monitoring/node-observer.js';
import {
  type CheckLevel,
  InitViolation,
  type NodeStats,
  type RefusedStep,
  type ServedNode,
  type ServeOptions,
  type TakenPart,
} from '../../system/serve.js';
import { type ExitCode, exitCodes, UsageError, wholeFlag } from '../../system/tools/outcome.js';
import { reportStarted } from '../bundle/started.js';
import { clusterFrom, configText, dataDirOf, type LoadedCluster, nodeIn } from '../cluster-config.js';
import { onInterrupt } from '../output/interrupt.js';
import { violationWords } from '../output/violation-words.js';
import { asNode } from '../own-key.js';
import { reviewOf } from '../systems/deployed.js';
import { runHelp, runnerOf } from './run-flag.js';
import { connectionBudget, processDescriptors } from './serve/connection-budget.js';
import { drained } from './serve/drain.js';
import { tuneEngine } from './serve/engine.js';
import { checkEtcdFlags, type EtcdFlags, openEtcdPort, versionMinOf } from './serve/etcd-port.js';
import { collectGarbageNear } from './serve/garbage.js';
import { checkGatewayFlags, type GatewayFlags, openGatewayPort } from './serve/gateway-port.js';
import { assertDistinctAddresses, logNameEvents } from './serve/host-names.js';
import { maxMemoryOption } from './serve/max-memory.js';
import { metricsAddress, openMetricsPort } from './serve/metrics-flag.js';
import type { MetricsPort } from './serve/metrics-port.js';
import { nodeEvents, onTerminate, startLog } from './serve/node-process.js';
import { reloadOnHangUp } from './serve/reload.js';
import { TakingPart, withPlaces } from './serve/taking-part.js';
import { trustedNetwork } from './serve/trust.js';

type ClusterNode = LoadedCluster['config']['nodes'][number];

/** The flags of `ironkeel serve`. */
export interface ServeFlags extends GatewayFlags, EtcdFlags {
  readonly config: string;
  readonly node: string;
  readonly dataDir?: string;
  readonly inMemory?: boolean;
  readonly forget?: boolean;
  readonly join?: boolean;
  readonly check: string;
  readonly traceDir: string;
  readonly metrics?: string;
  readonly journal?: string;
  readonly run?: string;
  readonly onViolation: string;
  readonly key?: string;
  readonly trustNetwork?: boolean;
  readonly holdVersion?: number;
  readonly acceptChangedCode?: boolean;
  readonly maxMemory?: number;
  readonly logLevel: string;
}

/** The default of `--resp-timeout`, after which an unanswered Redis command fails. */
const respTimeoutMsDefault = 30_000;

/** Parses `--check`. */
export const checkLevelOf = (text: string): CheckLevel => {
  if (text === 'inline' || text === 'off') return text;
  throw new UsageError(`--check takes inline or off, not "${text}".`);
};

const logLevelOf = (text: string): LogLevel => {
  const level = logLevels.find((known) => known === text);
  if (level === undefined) throw new UsageError(`--log-level takes info, warn or error, not "${text}".`);
  return level;
};

const groupOf = ({ group }: ClusterNode): { readonly group?: string } => (group === undefined ? {} : { group });

const aboutOf = ({ config, system }: LoadedCluster, node: ClusterNode) => ({
  version: packageVersion(),
  cluster: config.cluster,
  system: system.name,
  node: node.id,
  ...groupOf(node),
});

/** A node that has recovered its data. */
interface StartedNode {
  readonly node: ServedNode;
  readonly config: LoadedCluster['config'];
  /** Stops it once its requests are answered, or at once if called again. */
  readonly drain: (why: string) => void;
  readonly stop: (why: string) => void;
}

/** What runs a node: this command, which has the process to itself, or a program that embeds the node. */
export interface NodeOwner {
  readonly events: NodeEvents;
  /** Comes before `onReady`, because a supervisor may stop a node as soon as it is ready. */
  readonly onStarted: (started: StartedNode) => void;
  readonly onReady: (node: ServedNode, place: ClusterNode) => void;
  readonly onStopped: (stats: NodeStats | undefined) => Promise<void>;
}

const processOwner = (flags: ServeFlags): NodeOwner => {
  const parent = new Parent();
  return {
    events: nodeEvents,
    onStarted: ({ node, config, drain, stop }) => {
      reloadOnHangUp(node, config, flags, nodeEvents.log);
      onTerminate(() => drain('SIGTERM'));
      onInterrupt(() => drain('SIGINT'));
      parent.listen({ stats: () => node.stats(), stop: () => stop('parent gone') });
    },
    onReady: (_, { id, address }) => {
      parent.ready(id, address);
      reportStarted();
      // Not earlier, because the code that only starts a node is not worth compiling.
      tuneEngine();
      collectGarbageNear(memoryBudget().residentBytes);
    },
    onStopped: (stats) => parent.farewell(stats),
  };
};

/** Manages a node's life cycle, from opening its ports to its exit code. */
class NodeLife {
  readonly #log: Log;
  readonly #owner: NodeOwner;
  readonly #flags: ServeFlags;
  readonly #check: CheckLevel;
  readonly #runner: Runner;
  #node: ServedNode | undefined;
  #port: RespPort | undefined;
  #gateway: RespGateway | undefined;
  #etcd: EtcdPort | undefined;
  #observer: NodeObserver | undefined;
  #metrics: MetricsPort | undefined;
  #takingPart: TakingPart | undefined;
  #stopping = false;
  #ending = false;
  #end: (code: ExitCode) => void = () => undefined;

  constructor(flags: ServeFlags, check: CheckLevel, runner: Runner, owner: NodeOwner) {
    this.#owner = owner;
    this.#log = owner.events.log;
    this.#flags = flags;
    this.#check = check;
    this.#runner = runner;
  }

  /** Serves until the node stops, and returns the exit code. */
  async run(described: LoadedCluster): Promise<ExitCode> {
    const loaded = asNode(described, this.#flags, ({ what, source, message }) =>
      this.#log('warn', 'key', { message, what, source }),
    );
    const { config, system } = loaded;
    const trusted = trustedNetwork(config, this.#flags);
    const node = nodeIn(config, this.#flags.config, this.#flags.node);
    this.#assertTraces();
    const ended = new Promise<ExitCode>((resolve) => {
      this.#end = resolve;
    });
    const { journal, metrics, forget, join, config: file } = this.#flags;
    const inMemory = this.#flags.inMemory === true;
    const dataDir = inMemory ? undefined : dataDirOf(this.#flags, config.cluster);
    const hasData = dataDir !== undefined && hasIdentity(systemDisk, dataDir);
    const takingPart = new TakingPart({ config, file, id: node.id, inMemory, system }, this.#log, hasData);
    this.#takingPart = takingPart;
    const observer = this.#observe(loaded, node, dataDir, takingPart);
    this.#warn(loaded, node, trusted);
    const { times } = observer;
    const descriptors = processDescriptors();
    // Ports first: an in-memory node that has joined its cluster cannot start again after it fails to get one.
    const onAnswered = (ms: number): void => times.command.add(ms);
    const gatewayParts = { loaded, dataDir, runner: this.#runner, descriptors, log: this.#log, onAnswered };
    const port = await openGatewayPort(this.#flags, gatewayParts);
    this.#port = port;
    port?.loading(takingPart.waitingWords);
    try {
      this.#etcd = await openEtcdPort(this.#flags, gatewayParts, node.address);
      if (metrics !== undefined) {
        const measured = { about: aboutOf(loaded, node), me: node.address, observer, gateway: port?.counts, dataDir };
        this.#metrics = await openMetricsPort(metrics, measured, connectionBudget(descriptors).metrics, this.#log);
      }
      await assertDistinctAddresses(config, node, dataDir, join === true);
      const serving: ServeOptions = {
        me: node.address,
        names: { onEvent: logNameEvents(this.#log) },
        check: this.#check,
        journal,
        join: join === true,
        times,
        report: observer.report,
        dataDir,
        understudy: this.#flags.onViolation === 'understudy',
        onRefused: (refused) => this.#refused(refused),
        objection: () => takingPart.objection(forget === true),
        onBirth: (taken) => {
          takingPart.enter(taken);
          // Deferred, because the node may still be starting during this callback.
          setImmediate(() => this.#ready(loaded, node, taken, port).catch(this.#failed));
        },
        onFolderFault: (why) => this.#excluded(`The node "${node.id}" cannot start: ${why}.`),
        onLeft: () => this.#stop('removed from the cluster, which no longer needs this node'),
        onParameters: (now) => this.#compareParameters(loaded, now),
        ...this.#bootstrapOptions(takingPart),
        memoryBytesMax: this.#flags.maxMemory,
        ...this.#versionOptions(takingPart),
        versionMin: versionMinOf(config.application),
        ...this.#storageOptions(),
        onHostThrew: (message) => this.#log('error', 'hostThrew', { message }),
        onStateNotWritten: (message) => this.#log('warn', 'stateNotWritten', { message }),
      };
      const started = await system.serve(config, serving, this.#runner);
      if (E.isLeft(started))
        throw new UsageError(`The node "${node.id}" cannot start: ${withPlaces(started.left, system)}.`);
      this.#node = started.right;
    } catch (error) {
      takingPart.end();
      observer.stop();
      await Promise.all([port?.close(), this.#etcd?.close(), this.#metrics?.close()]);
      if (!(error instanceof InitViolation)) throw error;
      this.#tell(`Node ${node.id} did not start`, error.violation, 0);
      return exitCodes.violation;
    }
    this.#announce(this.#node, loaded);
    return ended;
  }

  #warn({ config, system }: LoadedCluster, node: ClusterNode, trusted: string | undefined): void {
    if (trusted !== undefined) this.#log('warn', 'trustNetwork', { message: trusted });
    for (const message of groupWarnings(config.nodes.filter(({ group }) => group === node.group)))
      this.#log('warn', 'groupOfTwo', { message });
    for (const message of system.warnings?.(config.nodes.length) ?? []) this.#log('warn', 'specWarning', { message });
  }

  #observe(
    { config }: LoadedCluster,
    node: ClusterNode,
    dataDir: string | undefined,
    takingPart: TakingPart,
  ): NodeObserver {
    this.#observer = new NodeObserver({
      nodes: config.nodes,
      me: node.address,
      release: packageVersion(),
      dataDir,
      events: this.#owner.events,
      waitingFor: () => takingPart.waitingWords,
      gatewayLoading: () => this.#port?.whyLoading ?? this.#etcd?.whyUnready,
    });
    return this.#observer;
  }

  #bootstrapOptions(
    takingPart: TakingPart,
  ): Pick<ServeOptions, 'onReturning' | 'onExcluded' | 'onWaiting'> & Partial<ServeOptions> {
    const updateGateway = (): void => this.#port?.loading(takingPart.waitingWords);
    return {
      onRecovered: (isRestart) => {
        takingPart.recovered(isRestart);
        updateGateway();
      },
      onReturning: () => {
        takingPart.returning();
        updateGateway();
      },
      onWaiting: (waiting) => {
        takingPart.waiting(waiting);
        updateGateway();
      },
      onExcluded: (refusal, mayJoin) => this.#excluded(takingPart.excluded(refusal, mayJoin)),
      onOtherBirth: (members) => this.#excluded(takingPart.ofOtherBirth(members)),
      onOtherBuild: (source, version) => takingPart.otherBuild(source, version),
    };
  }

  #storageOptions(): Partial<ServeOptions> {
    return {
      onNoRestore: () => {
        const message =
          'The system has no restore function, so the protocol runs in place of the host code after this restart. Add restore to run the host code.';
        this.#log('warn', 'noRestore', { message });
      },
      onUnlocked: (message) => this.#log('warn', 'unlocked', { message }),
      onStorageSetAside: ({ cause, finding, directory }) => {
        const message = `${finding}. The files are now in ${directory}. The node rejoins as a new incarnation and copies the data from its peers.`;
        this.#log('error', 'storageSetAside', { message, cause, directory });
      },
      onStorageRolledBack: (finding) => {
        const message = `${finding}. The node stops, and treats this storage as lost when you restart it.`;
        this.#log('error', 'storageRolledBack', { message });
        this.#finish(exitCodes.internal);
      },
    };
  }

  #versionOptions(takingPart: TakingPart): Partial<ServeOptions> {
    return {
      holdVersion: this.#flags.holdVersion,
      acceptChangedCode: this.#flags.acceptChangedCode,
      onCodeChanged: (message) => this.#log('warn', 'codeChanged', { message }),
      onMigrated: (versions) => this.#log('info', 'migrated', versions),
      onTooOld: (found) => this.#excluded(takingPart.tooOld(found)),
      onOutdatedPeer: (found) => takingPart.outdatedPeer(found),
    };
  }

  /** Opens the gateways and reports readiness, once the node has joined its cluster. */
  async #ready({ config, system }: LoadedCluster, node: ClusterNode, taken: TakenPart, port?: RespPort): Promise<void> {
    if (port !== undefined) await this.#openGateway(port);
    const served = this.#node && (await this.#etcd?.serve(this.#node));
    if (served !== undefined && E.isLeft(served)) throw new UsageError(`The gateway cannot start: ${served.left}.`);
    if (this.#ending || this.#stopping) return;
    if (this.#node !== undefined) this.#observer?.enter(this.#node);
    const { address } = node;
    const { cluster, application } = config;
    this.#log('info', 'ready', {
      address,
      ...(port !== undefined && { resp: port.port }),
      ...(this.#etcd !== undefined && { etcd: this.#etcd.port }),
      cluster,
      system: system.name,
      ...groupOf(node),
      application,
      ...taken,
      run: this.#runner,
      check: this.#check,
      pid: process.pid,
    });
    if (this.#node !== undefined) this.#owner.onReady(this.#node, node);
  }

  /** Logs the parameters that were changed at run time, and so differ from the configuration file. */
  #compareParameters({ config, system }: LoadedCluster, now: Readonly<Record<string, number>>): void {
    const inFile = (name: string): number | undefined => config.parameters[name] ?? system.parameters[name]?.[0];
    const changed = Object.keys(now).filter((name) => now[name] !== inFile(name));
    if (changed.length === 0) return;
    const words = changed.map((name) => `${name} is ${now[name]} (${inFile(name)} in ${this.#flags.config})`);
    const message = `parameters that were changed at run time override the configuration file: ${words.join('; ')}`;
    this.#log('info', 'parameters', { message, ...now });
  }

  /** Checks `--trace-dir` at startup. Otherwise a bad directory would be noticed only when a trace is lost. */
  #assertTraces(): void {
    const { traceDir } = this.#flags;
    const problem = this.#check === 'off' ? undefined : folderProblem(traceDir);
    if (problem === undefined) return;
    throw new UsageError(
      `Cannot write violation traces to ${traceDir}: ${problem}. Choose another directory with --trace-dir.`,
    );
  }

  #announce(node: ServedNode, { config }: LoadedCluster): void {
    // A node can fail before `serve` has returned it, and `#finish` could not close it then.
    if (this.#ending) void node.close();
    this.#owner.onStarted({ node, config, drain: (why) => this.#drain(why), stop: (why) => this.#stop(why) });
  }

  async #openGateway(port: RespPort): Promise<void> {
    const store = await this.#node?.openRespStore?.(this.#flags.respTimeout ?? respTimeoutMsDefault);
    if (store === undefined) throw new Error('a gateway was requested for a system that has none');
    if (E.isLeft(store)) throw new UsageError(`The gateway cannot start: ${store.left}.`);
    this.#gateway = port.serve(store.right);
  }

  #tell(what: string, violation: Violation, step: number, trace?: string): void {
    const { code, rule, evidence } = violation;
    const message = `${what}: ${violationWords(violation)}.`;
    this.#log('error', 'violation', { message, code, rule, step, evidence, trace });
  }

  #refused({ violation, step, trace, goesOn }: RefusedStep): void {
    const then = goesOn ? '; the protocol takes over from the host code, and the node keeps serving' : '';
    const { node } = this.#flags;
    if (step === 0)
      this.#tell(
        `Node ${node} could not ${violation.code === 'JOURNAL_NOT_WRITTEN' ? 'store' : 'restore'} its state${then}`,
        violation,
        step,
      );
    else {
      const what = `Step ${step} of node ${node} was refused, and none of its packets were sent${then}`;
      this.#tell(what, violation, step, this.#saved(step, trace));
    }
    if (goesOn) return;
    // A disk failure is not a bug in the host code, so it has a different exit code.
    this.#finish(violation.code === 'JOURNAL_NOT_WRITTEN' ? exitCodes.internal : exitCodes.violation);
  }

  /** Stops the node if it cannot become ready, for example because a gateway fails to open. */
  readonly #failed = (error: unknown): void => {
    this.#excluded(error instanceof Error ? error.message : String(error));
  };

  /** Logs why the node cannot serve, such as lost state or mismatched settings, and stops it. */
  #excluded(message: string): void {
    this.#log('error', 'excluded', { message });
    this.#node?.halt();
    this.#finish(reportsResourceFault(message) ? exitCodes.internal : exitCodes.usage);
  }

  /** Saves a trace, and returns its path or why there is none. A failed write must not mask the violation. */
  #saved(step: number, trace: RefusedStep['trace']): string {
    const path = join(this.#flags.traceDir, `ironkeel-${this.#flags.node}-step-${step}.trace.json`);
    try {
      const text = trace();
      if (text === undefined) return 'none: refinement checking was off';
      writeFileSync(path, text, { mode: privateFileMode });
      return path;
    } catch (error) {
      return `none: ${error instanceof Error ? error.message : String(error)}`;
    }
  }

  /** Stops the node after it has answered its accepted requests. A second call stops it at once. */
  #drain(why: string): void {
    const node = this.#node;
    if (node === undefined || this.#ending) return;
    if (this.#stopping) {
      this.#stop(why);
      return;
    }
    this.#stopping = true;
    this.#log('info', 'stopping', { why });
    this.#observer?.stop();
    const draining = drained({ node, gateway: this.#port ?? this.#etcd, isOver: () => this.#ending });
    void draining.then(() => this.#stop(why));
  }

  #stop(why: string): void {
    const node = this.#node;
    if (node === undefined || this.#ending) return;
    this.#observer?.stop();
    if (!this.#stopping) this.#log('info', 'stopping', { why });
    const last = node.halt();
    if (E.isLeft(last)) {
      const what = `The final state comparison of node ${this.#flags.node} failed`;
      this.#tell(what, last.left, node.stats().steps);
    }
    this.#finish(node.stats().violations > 0 ? exitCodes.violation : exitCodes.ok);
  }

  #finish(code: ExitCode): void {
    if (this.#ending) return;
    this.#ending = true;
    this.#takingPart?.end();
    this.#observer?.stop();
    const stats = this.#node?.stats();
    this.#log(code === exitCodes.ok ? 'info' : 'error', 'stopped', { exitCode: code, ...stats });
    const closed = Promise.all([
      this.#gateway?.close(),
      this.#etcd?.close(),
      this.#node?.close(),
      this.#metrics?.close(),
    ]);
    void closed.then(() => this.#owner.onStopped(stats)).then(() => this.#end(code));
  }
}

/** A full disk is not a mistake in the configuration: exit code 2 would tell a supervisor never to restart the node. */
const resourceFaultAtStart = (error: unknown): ExitCode => {
  if (!(error instanceof UsageError && reportsResourceFault(error.message))) throw error;
  process.stderr.write(`ironkeel: ${error.message}\n`);
  return exitCodes.internal;
};

const clusterToServe = async (path: string, isInMemory: boolean): Promise<LoadedCluster> => {
  const text = configText(path);
  const loaded = await clusterFrom(text, path);
  const persistent = isInMemory ? ((await reviewOf(path, text))?.persistent ?? []) : [];
  if (persistent.length === 0) return loaded;
  throw new UsageError(
    `--in-memory cannot keep the persistent variables ${persistent.join(', ')}. Remove it, or change their resource to "variable".`,
  );
};

/** A node whose flags and configuration are valid. */
interface PreparedNode {
  readonly loaded: LoadedCluster;
  /** Serves until the node stops. */
  readonly run: (owner: NodeOwner) => Promise<ExitCode>;
}

/** Checks the flags, and loads the cluster's system. Throws a `UsageError`. */
export const prepareNode = async (flags: ServeFlags): Promise<PreparedNode> => {
  const level = checkLevelOf(flags.check);
  if (!['stop', 'understudy'].includes(flags.onViolation))
    throw new UsageError(`--on-violation takes stop or understudy, not "${flags.onViolation}".`);
  checkGatewayFlags(flags);
  checkEtcdFlags(flags);
  if (flags.metrics !== undefined) metricsAddress(flags.metrics);
  const loaded = await clusterToServe(flags.config, flags.inMemory === true);
  const runner = loaded.system.hosted ? runnerOf(flags.run) : 'protocol';
  // The judge would only compare the protocol with itself.
  const check = runner === 'protocol' ? 'off' : level;
  if (flags.inMemory === true && flags.dataDir !== undefined)
    throw new UsageError('--in-memory cannot be combined with --data-dir.');
  if (flags.journal !== undefined && flags.dataDir !== undefined && resolve(flags.journal) === resolve(flags.dataDir))
    throw new UsageError(
      '--journal and --data-dir must be different directories, because a node deletes old files from its data directory.',
    );
  if (flags.inMemory === true && flags.join === true)
    throw new UsageError('--join cannot be combined with --in-memory. An in-memory node rejoins without it.');
  if (flags.inMemory !== true && flags.forget === true)
    throw new UsageError(
      '--forget requires --in-memory. To start a new durable cluster, remove the data directories of all nodes.',
    );
  return { loaded, run: (owner) => new NodeLife(flags, check, runner, owner).run(loaded) };
};

const serve = async (flags: ServeFlags): Promise<void> => {
  startLog(flags.node, logLevelOf(flags.logLevel));
  const { run } = await prepareNode(flags);
  process.exitCode = await run(processOwner(flags)).catch(resourceFaultAtStart);
};

/** Adds `serve` to the command line. */
export const registerServe = (program: Command): void => {
  program
    .command('serve')
    .description(
      'Run one node of a cluster. A new cluster bootstraps once all its nodes are running. Logs are JSON lines on standard error. SIGHUP reloads the keys and administrators.',
    )
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .requiredOption('--node <id>', 'ID of this node in the configuration')
    .option(
      '--data-dir <dir>',
      'data directory for the write-ahead log and checkpoints (default: ironkeel-data/CLUSTER-NODE)',
    )
    .option('--key <file>', 'secret key of this node (default: ID.key next to the configuration file)')
    .option('--trust-network', 'allow unauthenticated access on non-loopback addresses')
    .option('--in-memory', 'keep the state in memory only; it is lost when the process exits')
    .option('--forget', 'with --in-memory: discard the record of an earlier run, to bootstrap a new, empty cluster')
    .option('--join', 'join a running cluster as a new node, or rejoin after losing the data directory')
    .option(
      '--hold-version <n>',
      'keep the cluster from switching to a protocol version above this one, so that you can still roll back',
      wholeFlag('--hold-version', 1),
    )
    .option(
      '--accept-changed-code',
      'start although your service or handlers behave differently under the same version; after a crash, this can change acknowledged data',
    )
    .addOption(maxMemoryOption())
    .option('--run <who>', runHelp)
    .option('--check <level>', 'refinement check of each step before its packets are sent: inline or off', 'inline')
    .option(
      '--on-violation <what>',
      'after a bug in the host code: let the protocol take over (understudy), or exit (stop)',
      'understudy',
    )
    .option('--resp <port>', 'serve the Redis protocol on this loopback port, or on ADDRESS:PORT')
    .option(
      '--resp-timeout <ms>',
      `fail a Redis command after this long without a reply; its outcome is then unknown (default: ${respTimeoutMsDefault})`,
      wholeFlag('--resp-timeout', 1),
    )
    .option('--resp-cert <file>', 'require TLS on the Redis port, with this certificate chain (PEM)')
    .option('--resp-key <file>', 'private key of --resp-cert (PEM)')
    .option('--resp-ca <file>', 'accept only Redis clients with a certificate from these authorities (PEM)')
    .option('--etcd <port>', "serve etcd's v3 API on this loopback port, or on ADDRESS:PORT (application: etcd)")
    .option('--etcd-cert <file>', 'require TLS on the etcd port, with this certificate chain (PEM)')
    .option('--etcd-key <file>', 'private key of --etcd-cert (PEM)')
    .option('--etcd-ca <file>', 'accept only etcd clients with a certificate from these authorities (PEM)')
    .option('--etcd-advertise-client-urls <urls>', "comma-separated URLs of this node in etcd's member list")
    .option('--etcd-auto-compaction-mode <mode>', 'periodic (the default) or revision')
    .option(
      '--etcd-auto-compaction-retention <amount>',
      'history to keep, such as 30m, or a number of revisions (default: all)',
    )
    .option('--metrics <port>', 'serve /livez, /readyz and /metrics on this loopback port, or on ADDRESS:PORT')
    .option('--journal <dir>', 'record every step in this directory, for ironkeel audit')
    .option('--trace-dir <dir>', 'directory for the traces of violations', '.')
    .option('--log-level <level>', 'log only events of this level and above: info, warn or error', 'info')
    .action((flags: ServeFlags) => (flags.inMemory === true ? runInMemory(() => serve(flags)) : serve(flags)));
};
