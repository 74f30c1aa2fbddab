/** Runs a node with its ports and its log, for `ironkeel serve` and for programs that embed a node. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Runner } from '../../define/define-system.js';
import type { EtcdPort } from '../../etcd/server/port.js';
import { directoryProblem, privateFileMode } from '../../host/directories.js';
import { systemDisk } from '../../host/disk.js';
import type { HttpPort } from '../../http/port.js';
import { hasIdentity } from '../../node/storage/identity.js';
import { groupWarnings } from '../../operations/config/groups.js';
import {
  type CheckLevel,
  InitViolation,
  type NodeStats,
  type RefusedStep,
  type ServedNode,
  type ServeOptions,
  type TakenPart,
} from '../../operations/real-node/serve.js';
import { type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import { packageVersion } from '../../platform/package-root.js';
import { isResourceFault, type ProblemCode, reworded, usageErrorOf } from '../../platform/problem.js';
import { extraRunNotice } from '../../protocol/purity/user-code.js';
import type { RespGateway, RespPort } from '../../redis/server.js';
import { monitorRefused } from '../../refinement/monitor/monitor.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { logAborts } from '../../tools/status/abort-watch.js';
import { type Log, type NodeEvents, noFile } from '../../tools/status/events.js';
import { monitorWords } from '../../tools/status/monitor-words.js';
import { NodeObserver } from '../../tools/status/node-observer.js';
import { logStoreTooLarge } from '../../tools/status/quota-watch.js';
import { logDiscardedCopy } from '../../tools/status/transfer-watch.js';
import { violationWords } from '../../tools/status/violation-words.js';
import { exceptionWithoutData, violationWithoutData } from '../../tools/status/withheld.js';
import { dataDirOf, type LoadedCluster, nodeIn } from '../registry/cluster-config.js';
import { asNode } from '../registry/secret-key.js';
import { logAdmission } from './admission.js';
import { connectionBudget, processDescriptors } from './connection-budget.js';
import { detailsWriter } from './details-file.js';
import { drained, leaveGroup } from './drain.js';
import { openEtcdPort, versionMinOf } from './etcd-port.js';
import { monitorModeOf, respTimeoutMsDefault, type ServeFlags } from './flags.js';
import { consentFor } from './founding.js';
import { startElection } from './gateway-election.js';
import { openGatewayPort } from './gateway-port.js';
import { healthAtStart, nodeCanServe } from './gateway-start.js';
import { assertDistinctAddresses, logNameEvents } from './host-names.js';
import { attachHttpPort, openHttpPort } from './http-port.js';
import { JoinProgress, withPlaces } from './join-progress.js';
import { openMetricsPort } from './metrics-flag.js';
import type { OpenPort } from './metrics-port.js';
import { trustedNetwork } from './trust.js';

type ClusterNode = LoadedCluster['config']['nodes'][number];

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
  /** The node is a member. Its gateway may still have to wait for the replica to catch up. */
  readonly onJoined?: () => void;
  readonly onReady: (node: ServedNode, place: ClusterNode) => void;
  /** The node cannot start, for a reason with this code. */
  readonly onProblem?: (code: ProblemCode) => void;
  readonly onStopped: (stats: NodeStats | undefined) => Promise<void>;
}

/** Manages a node's life cycle, from opening its ports to its exit code. */
export class NodeServer {
  readonly #log: Log;
  readonly #owner: NodeOwner;
  readonly #flags: ServeFlags;
  readonly #check: CheckLevel;
  readonly #runner: Runner;
  #node: ServedNode | undefined;
  #port: RespPort | undefined;
  #gateway: RespGateway | undefined;
  #etcd: EtcdPort | undefined;
  #http: HttpPort | undefined;
  #observer: NodeObserver | undefined;
  #metrics: OpenPort | undefined;
  #joinProgress: JoinProgress | undefined;
  #isReady = false;
  /** Whether the node cannot start because of a fault that may pass, such as a full disk. */
  #hasResourceFault = false;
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
    const consent = consentFor(config, file, node, dataDir);
    const name = { config, file, id: node.id, inMemory, joins: join, system, consent };
    const joinProgress = new JoinProgress(name, this.#log, dataDir !== undefined && hasIdentity(systemDisk, dataDir));
    this.#joinProgress = joinProgress;
    const observer = this.#observe(loaded, node, dataDir, joinProgress);
    this.#warn(loaded, node, trusted);
    const descriptors = processDescriptors();
    // Ports first: an in-memory node that has joined its cluster cannot start again after it fails to get one.
    const onAnswered = (ms: number): void => observer.times.command.add(ms);
    const gatewayParts = { loaded, dataDir, runner: this.#runner, descriptors, log: this.#log, onAnswered };
    const port = await openGatewayPort(this.#flags, gatewayParts);
    this.#port = port;
    port?.loading(joinProgress.publicWaitingWords);
    try {
      this.#etcd = await openEtcdPort(this.#flags, gatewayParts, node.address);
      this.#http = await openHttpPort(this.#flags, gatewayParts);
      if (metrics !== undefined) {
        const gateways = { gateway: port?.counts, servesCalls: (this.#etcd ?? this.#http) !== undefined };
        const measured = { about: aboutOf(loaded, node), me: node.address, observer, ...gateways, dataDir };
        this.#metrics = await openMetricsPort(metrics, measured, connectionBudget(descriptors).metrics, this.#log);
      }
      await assertDistinctAddresses(config, node, dataDir, join === true || config.bootstrap === false);
      const serving: ServeOptions = {
        me: node.address,
        names: { onEvent: logNameEvents(this.#log) },
        check: this.#check,
        journal,
        join: join === true,
        times: observer.times,
        report: observer.report,
        dataDir,
        consent,
        ...this.#violationOptions(),
        objection: () => joinProgress.objection(forget === true),
        onBirth: (taken) => {
          joinProgress.enter(taken);
          // Deferred, because the node may still be starting during this callback.
          setImmediate(() => this.#ready(loaded, node, taken, port).catch(this.#failed));
        },
        onFolderFault: (why) => this.#excluded(`The node "${node.id}" cannot start: ${why}.`),
        onProblem: (code) => this.#noteProblem(code),
        ...this.#removalOptions(config),
        onParameters: (now) => this.#compareParameters(loaded, now),
        ...this.#bootstrapOptions(joinProgress),
        memoryBytesMax: this.#flags.maxMemory,
        ...this.#versionOptions(joinProgress),
        versionMin: versionMinOf(config.application),
        ...this.#storageOptions(),
      };
      const started = await system.serve(config, serving, this.#runner);
      if (E.isLeft(started))
        throw this.#refusal(`The node "${node.id}" cannot start: ${withPlaces(started.left, system)}.`);
      this.#node = started.right;
    } catch (error) {
      joinProgress.end();
      observer.stop();
      await Promise.all([port?.close(), this.#etcd?.close(), this.#http?.close(), this.#metrics?.close()]);
      if (!(error instanceof InitViolation)) throw error;
      this.#logViolation(`Node ${node.id} did not start`, error.violation, 0);
      return exitCodes.violation;
    }
    this.#announce(this.#node, loaded);
    return ended;
  }

  #warn({ config, system }: LoadedCluster, node: ClusterNode, trusted: string | undefined): void {
    if (trusted !== undefined) this.#log('warn', 'trustNetwork', { message: trusted });
    for (const message of groupWarnings(config.nodes.filter(({ group }) => group === node.group)))
      this.#log('warn', 'groupOfTwo', { message });
    const ofSpec = [system.warnings, system.risks].flatMap((sentences) => sentences?.(config.nodes.length) ?? []);
    for (const message of new Set(ofSpec)) this.#log('warn', 'specWarning', { message });
  }

  #observe(
    { config }: LoadedCluster,
    node: ClusterNode,
    dataDir: string | undefined,
    joinProgress: JoinProgress,
  ): NodeObserver {
    this.#owner.events.withholdData(detailsWriter(this.#flags.traceDir, node.id));
    this.#observer = new NodeObserver({
      nodes: config.nodes,
      me: node.address,
      release: packageVersion(),
      dataDir,
      events: this.#owner.events,
      waitingFor: () => joinProgress.publicWaitingWords,
      gatewayLoading: () =>
        this.#whyGatewayUnready() ?? (this.#hasGateway && !this.#isReady ? 'the gateway is starting' : undefined),
    });
    return this.#observer;
  }

  get #hasGateway(): boolean {
    return (this.#port ?? this.#etcd ?? this.#http) !== undefined;
  }

  #whyGatewayUnready(): string | undefined {
    return this.#port?.whyLoading ?? this.#etcd?.whyUnready;
  }

  #violationOptions(): Pick<ServeOptions, 'understudy' | 'onRefusing' | 'onRefused'> {
    return {
      understudy: this.#flags.onViolation === 'understudy',
      onRefusing: (refused) => this.#logRefused(refused),
      onRefused: (refused) => this.#refused(refused),
    };
  }

  #removalOptions({ keys }: LoadedCluster['config']): Pick<ServeOptions, 'onRemovedFromGroup' | 'onLeft'> {
    return {
      onRemovedFromGroup: () => void (this.#port && leaveGroup(this.#port, keys !== undefined)),
      onLeft: () => this.#left(),
    };
  }

  #bootstrapOptions(
    joinProgress: JoinProgress,
  ): Pick<ServeOptions, 'onReturning' | 'onExcluded' | 'onWaiting'> & Partial<ServeOptions> {
    const updateGateway = (): void => this.#port?.loading(joinProgress.publicWaitingWords);
    return {
      onRecovered: (isRestart) => {
        joinProgress.recovered(isRestart);
        updateGateway();
      },
      onStoreTooLarge: logStoreTooLarge(this.#log),
      onCopyDiscarded: logDiscardedCopy(this.#log, this.#flags.node, (at) => this.#observer?.nameOf(at) ?? at),
      autoJoin: this.#flags.autoJoin === true,
      onAutoJoin: () => {
        joinProgress.autoJoins();
        updateGateway();
      },
      onAwaitingWitnesses: (peers) => {
        joinProgress.awaitsWitnesses(peers);
        updateGateway();
      },
      onRepairDelayed: (delay) => {
        joinProgress.delaysRepair(delay);
        updateGateway();
      },
      onAwaitingConsent: (isAwaiting) => {
        joinProgress.awaitsConsent(isAwaiting);
        updateGateway();
      },
      onReturning: () => {
        joinProgress.returning();
        updateGateway();
      },
      onCopyingOrigin: () => {
        joinProgress.copyingOrigin();
        updateGateway();
      },
      onWaiting: (waiting) => {
        joinProgress.waiting(waiting);
        updateGateway();
      },
      onExcluded: (refusal, mayJoin) => this.#excluded(joinProgress.excluded(refusal, mayJoin)),
      onOtherBirth: (members) => this.#excluded(joinProgress.ofOtherBirth(members)),
      onOtherBuild: (source, version) => joinProgress.otherBuild(source, version),
    };
  }

  #storageOptions(): Pick<ServeOptions, 'onStateNotWritten'> & Partial<ServeOptions> {
    return {
      ...this.#monitorOptions(),
      ...logAborts(this.#log),
      onHostThrew: (message) => this.#log('error', 'hostThrew', exceptionWithoutData(message), { message }),
      onStateNotWritten: (why) => this.#log('warn', 'stateNotWritten', { message: `A checkpoint failed: ${why}` }),
      onNoRestore: () => {
        const message =
          'The system has no restore function, so the protocol runs in place of the host code after this restart. Add restore to run the host code.';
        this.#log('warn', 'noRestore', { message });
      },
      acceptCopy: this.#flags.acceptCopy,
      acceptUnlocked: this.#flags.acceptUnlocked,
      onUnlocked: (message) => this.#log('warn', 'unlocked', { message }),
      onStorageSetAside: ({ cause, finding, directory }) => {
        const message = `${finding}. The files are now in ${directory}. The node rejoins as a new incarnation and copies the data from its peers.`;
        this.#log('error', 'storageSetAside', { message, cause, directory });
      },
      onStorageTakenBack: (directory) => {
        const message = `The files in ${directory} are intact. The node has moved them back, and runs on them.`;
        this.#log('warn', 'storageTakenBack', { message, directory });
      },
      onStorageRolledBack: (finding) => {
        const message = `${finding}. The node stops, and treats this storage as lost when you restart it.`;
        this.#log('error', 'storageRolledBack', { message });
        this.#finish(exitCodes.internal);
      },
    };
  }

  #monitorOptions(): Partial<ServeOptions> {
    const mode = monitorModeOf(this.#flags);
    let hasWarned = false;
    return {
      monitor: mode,
      onMonitored: (status) => {
        const { since, adopted } = status;
        const message = `The monitor ${monitorWords(status)}.`;
        if (adopted !== undefined) this.#log('info', 'monitorAdopted', { message, mode, since, adopted });
      },
      onMonitorWarning: ({ violation, step, trace }, earlierStart) => {
        if (earlierStart !== undefined) {
          const message = (words: string): string =>
            `The monitor refused step ${step} of process start ${earlierStart} in the write-ahead log: ${words}. The node had already taken that step, and continues with its state. See docs/repair.md.`;
          const none = noFile('the step was taken before this start');
          this.#logRefusal('monitorWarning', message, violation, step, none);
          return;
        }
        const message = (words: string): string =>
          `The monitor refused step ${step}, and the node takes it all the same: ${words}.`;
        // A false alarm may repeat for as long as the node runs, and each trace holds the whole state.
        const path = hasWarned ? noFile('only the first warning gets one') : this.#saved(step, trace);
        hasWarned = true;
        this.#logRefusal('monitorWarning', message, violation, step, path);
      },
      onRefusalOverridden: () => {
        const message = `The monitor had stopped this node (${monitorRefused}). It continues with the same state, because of --monitor ${mode}, and has removed the mark from its data directory.`;
        this.#log('warn', 'monitorOverridden', { message });
      },
    };
  }

  #versionOptions(joinProgress: JoinProgress): Partial<ServeOptions> {
    return {
      holdVersion: this.#flags.holdVersion,
      acceptChangedCode: this.#flags.acceptChangedCode,
      onCodeChanged: (message) => this.#log('warn', 'codeChanged', { message }),
      onCodeUnchecked: (message) => this.#log('warn', 'codeUnchecked', { message }),
      switchWithMajority: this.#flags.switchWithMajority,
      repair: this.#flags.repair,
      onMigrated: (versions) => this.#log('info', 'migrated', versions),
      onTooOld: (found) => this.#excluded(joinProgress.tooOld(found)),
      onOutdatedPeer: (found) => joinProgress.outdatedPeer(found),
      onOldRelease: (peer, release) => joinProgress.oldRelease(peer, release),
    };
  }

  /** Opens the gateways once the node has joined its cluster, and reports readiness once they serve. */
  async #ready({ config, system }: LoadedCluster, node: ClusterNode, taken: TakenPart, port?: RespPort): Promise<void> {
    if (port !== undefined) await this.#openGateway(port, node);
    const served = this.#node && (await this.#etcd?.serve(this.#node));
    if (served !== undefined && E.isLeft(served)) throw new UsageError(`The gateway cannot start: ${served.left}.`);
    if (this.#http !== undefined && this.#node !== undefined) await attachHttpPort(this.#http, this.#node);
    const isEnding = (): boolean => this.#ending || this.#stopping;
    if (this.#node !== undefined && !isEnding()) {
      this.#observer?.enter(this.#node);
      this.#owner.onJoined?.();
      await nodeCanServe(this.#node, () => this.#whyGatewayUnready(), isEnding, this.#log);
    }
    if (isEnding()) return;
    // The events of the start, such as the quota, must precede `ready`.
    this.#observer?.look();
    this.#isReady = true;
    port?.release();
    this.#etcd?.release();
    this.#http?.release();
    const { address } = node;
    const { cluster, application } = config;
    const message = extraRunNotice();
    if (message !== undefined) this.#log('info', 'extraRun', { message });
    this.#log('info', 'ready', {
      address,
      ...(port !== undefined && { resp: port.port }),
      ...(this.#etcd !== undefined && { etcd: this.#etcd.port }),
      ...(this.#http !== undefined && { http: this.#http.port }),
      cluster,
      system: system.name,
      ...groupOf(node),
      application,
      ...taken,
      run: this.#runner,
      check: this.#check,
      monitor: this.#node?.observed().monitor,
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
    const problem = this.#check === 'off' ? undefined : directoryProblem(traceDir);
    if (problem === undefined) return;
    throw usageErrorOf(
      reworded(
        problem,
        (why) => `Cannot write violation traces to ${traceDir}: ${why}. Choose another directory with --trace-dir.`,
      ),
    );
  }

  #announce(node: ServedNode, { config }: LoadedCluster): void {
    logAdmission(config, this.#flags, this.#log);
    // A node can fail before `serve` has returned it, and `#finish` could not close it then.
    if (this.#ending) void node.close();
    this.#owner.onStarted({ node, config, drain: (why) => this.#drain(why), stop: (why) => this.#stop(why) });
  }

  async #openGateway(port: RespPort, { address }: ClusterNode): Promise<void> {
    await startElection(port, this.#node?.gatewayChannel, this.#flags);
    const store = await this.#node?.openRespStore?.(this.#flags.respTimeout ?? respTimeoutMsDefault);
    if (store === undefined) throw new Error('a gateway was requested for a system that has none');
    if (E.isLeft(store)) throw new UsageError(`The gateway cannot start: ${store.left}.`);
    this.#gateway = port.serve(store.right, () =>
      this.#isReady ? this.#node?.health?.() : this.#node && healthAtStart(this.#node, address),
    );
  }

  #logViolation(what: string, violation: Violation, step: number, trace?: string, keepsServing = false): void {
    this.#logRefusal('violation', (words) => `${what}: ${words}.`, violation, step, trace, keepsServing);
  }

  #logRefusal(
    event: 'violation' | 'monitorWarning',
    sentence: (words: string) => string,
    violation: Violation,
    step: number,
    trace: string | undefined,
    keepsServing = true,
  ): void {
    const { code, rule } = violation;
    const form = (shown: Violation) => ({ message: sentence(violationWords(shown)), evidence: shown.evidence });
    const { message, evidence } = form(violationWithoutData(violation));
    this.#log('error', event, { message, code, rule, step, evidence, trace, keepsServing }, form(violation));
  }

  #logRefused({ violation, step, trace, goesOn }: RefusedStep): void {
    const then = goesOn ? '; the protocol takes over from the host code, and the node keeps serving' : '';
    const { node } = this.#flags;
    if (step === 0)
      this.#logViolation(
        `Node ${node} could not ${violation.code === 'JOURNAL_NOT_WRITTEN' ? 'store' : 'restore'} its state${then}`,
        violation,
        step,
        undefined,
        goesOn,
      );
    else {
      // The early requests of a step may have left before its sync failed.
      const what =
        violation.code === 'JOURNAL_NOT_WRITTEN'
          ? `Step ${step} of node ${node} could not be stored${then}`
          : `Step ${step} of node ${node} was refused, and none of its packets were sent${then}`;
      this.#logViolation(what, violation, step, this.#saved(step, trace), goesOn);
    }
  }

  #refused({ violation, goesOn, isRepairable }: RefusedStep): void {
    if (goesOn) return;
    // A supervisor restarts the node after this exit code, but not after a violation, which would only repeat.
    const restartHelps = violation.code === 'JOURNAL_NOT_WRITTEN' || isRepairable === true;
    this.#finish(restartHelps ? exitCodes.internal : exitCodes.violation);
  }

  #noteProblem(code: ProblemCode): void {
    this.#hasResourceFault = code === 'resourceFault';
    this.#owner.onProblem?.(code);
  }

  #refusal(message: string): UsageError {
    return usageErrorOf(this.#hasResourceFault ? { code: 'resourceFault', message } : message);
  }

  /** Stops the node if it cannot become ready, for example because a gateway fails to open. */
  readonly #failed = (error: unknown): void => {
    this.#hasResourceFault ||= isResourceFault(error);
    this.#excluded(error instanceof Error ? error.message : String(error));
  };

  /** Logs why the node cannot serve, such as lost state or mismatched settings, and stops it. */
  #excluded(message: string): void {
    this.#log('error', 'excluded', { message });
    this.#node?.halt();
    this.#finish(this.#hasResourceFault ? exitCodes.internal : exitCodes.usage);
  }

  /** Saves a trace, and returns its path or why there is none. A failed write must not mask the violation. */
  #saved(step: number, trace: RefusedStep['trace']): string {
    const path = join(this.#flags.traceDir, `ironkeel-${this.#flags.node}-step-${step}.trace.json`);
    try {
      const text = trace();
      if (text === undefined) return noFile('refinement checking was off');
      writeFileSync(path, text, { mode: privateFileMode });
      return path;
    } catch (error) {
      return noFile(error instanceof Error ? error.message : String(error));
    }
  }

  /** Stops a removed node. Its gateway first gets the replies to the writes that it has passed to the members. */
  #left(): void {
    const why = 'removed from the cluster, which no longer needs this node';
    this.#etcd?.leave();
    if (!this.#hasGateway) this.#stop(why);
    else if (!this.#stopping) this.#drain(why);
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
    const draining = drained({ node, gateway: this.#port ?? this.#etcd ?? this.#http, isOver: () => this.#ending });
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
      this.#logViolation(what, last.left, node.stats().steps);
    }
    this.#finish(node.stats().violations > 0 ? exitCodes.violation : exitCodes.ok);
  }

  #finish(code: ExitCode): void {
    if (this.#ending) return;
    this.#ending = true;
    this.#joinProgress?.end();
    this.#observer?.stop();
    const stats = this.#node?.stats();
    this.#log(code === exitCodes.ok ? 'info' : 'error', 'stopped', { exitCode: code, ...stats });
    const closed = Promise.all([
      this.#gateway?.close(),
      this.#etcd?.close(),
      this.#http?.close(),
      this.#node?.close(),
      this.#metrics?.close(),
    ]);
    void closed.then(() => this.#owner.onStopped(stats)).then(() => this.#end(code));
  }
}
