/** Which build a node executes, and which builds it must keep (docs/adr/0060-stored-builds.md). It does no I/O. */
import type { CallLimiter, Rehearser } from '../../refinement/call-limiter.js';
import type { ServiceBuilds } from '../../refinement/service-control.js';
import type { CopiedRecord } from '../../spec/copied-batches.js';

/**
 * The ID for the code of nodes without a data directory, and for what release 0.5.0 could not store. Under it, each
 * node runs the code that it is configured with.
 */
export const unstoredBuild = 0;

/** A build's ID as operators see it. */
export const buildName = (id: number): string =>
  id === unstoredBuild ? 'unstored' : id.toString(16).padStart(12, '0');

/** What a replicated state says about its code. */
export interface ActiveCode {
  /** The active version of the service. */
  readonly version: number;
  /** Absent before the first switch of builds, as in the states of earlier releases. */
  readonly build?: number | undefined;
  /** The number of switches of builds. It tells apart two periods of one build, before and after a rollback. */
  readonly switches?: number | undefined;
  /** The signatures of the versions before `version`, whose code may be gone. */
  readonly earlier?: string | undefined;
  /** Whether the rules of `recordingVersion` apply. Entries from before that version keep their results. */
  readonly isExact: boolean;
}

/** Whether a state that names no build, such as a restored one, has left the rules of release 0.5.0 behind. */
export const isUnnamedAndExact = ({ build, isExact }: ActiveCode): boolean => build === undefined && isExact;

/** What a data directory remembers of its deployments. */
export interface DeploymentRecord {
  /** The builds with which the node was last started, oldest first. The log may still switch to one of them. */
  readonly recent: readonly number[];
  /**
   * By `switches`: the build that runs although the state names none, because an operator has forced it, or because it
   * holds the earlier recording of the state's build.
   */
  readonly standIns: Readonly<Record<number, number>>;
  /** The number of switches that the cluster was known to have made when the node started. */
  readonly switches?: number;
}

const recentMax = { builds: 4, starts: 16 } as const;

/** A rollback adds no build, so it must not displace one to which a lagging node has yet to switch. */
const latestOf = (starts: readonly number[]): readonly number[] => {
  const changes = starts.filter((id, i) => id !== starts[i - 1]).slice(-recentMax.starts);
  return changes.filter((_, i) => new Set(changes.slice(i)).size <= recentMax.builds);
};

/** One process's view. Its host, its judge and its WAL replay share it. */
export class Deployment {
  /** The build to which this node wants to switch. It is `undefined` in tools, and below protocol version 5. */
  own: number | undefined;
  /** The build that stands in for code without a name, if that is not `own`. */
  unnamed: number | undefined;
  /** The stored builds that are not loaded, because this node has never executed them. */
  readonly unloaded = new Set<number>();
  /** For each stored build that is another one with an earlier recording, the ID of that other one. */
  readonly originals = new Map<number, number>();
  /** Until `start`: the IDs under which builds have the recording that they ran with, if this process has another. */
  readonly renamed = new Map<number, number>();
  /** The files and variables that differ from the earlier recording, if the node started with one. */
  changedInputs: readonly string[] = [];
  /** Absent unless the node stores builds. */
  compare: ServiceBuilds['compare'];
  /** Whether all members are ready for a switch that no leader has logged. */
  needsLeader = false;
  /** Absent in the simulator, which replays a host's steps from its inputs alone. */
  onNeedsLeader: ServiceBuilds['onNeedsLeader'];
  /** Absent unless the process runs a node, a restore or an audit. */
  limiter: CallLimiter | undefined;
  /** Present in a restore or an audit: the keys of the requests that it has aborted. */
  abortedInTool: Set<string> | undefined;
  /** Set once a real node has recovered. `offer` submits a command for the log. */
  screening:
    | {
        readonly rehearser: Rehearser;
        offer(command: Readonly<{ command: string; values: readonly number[] }>): void;
        /** The application's time until which a timer that the stored build cannot run waits for a switch. */
        switchDeadlineMs?: number;
      }
    | undefined;
  /** Called before a build executes for the first time after a start or a switch. */
  onExecuting: ((id: number) => void) | undefined;
  /** Whether the configured code runs in place of a missing build. That is safe where the WAL's digests check it. */
  isLenient = true;
  /** Whether a switch leaves out the members that do not answer. */
  isMajorityEnough = false;
  /** The version with which the cluster was founded, if the configured code has retired it. */
  firstVersion: number | undefined;
  /** The number of switches that a peer reported when this process started. */
  peerSwitches = 0;
  /** Absent unless the process runs a node on a data directory. */
  copied: CopiedRecord | undefined;
  record: DeploymentRecord = { recent: [], standIns: {} };
  /** The builds that recovery has needed, by `switches`. The next recovery may replay the same WAL. */
  readonly #used = new Map<number, number>();

  /** The build that executes requests in a state. */
  executing({ build = unstoredBuild, switches = 0 }: ActiveCode): number {
    const named = this.record.standIns[switches] ?? this.#keptByFirstSwitch(build, switches) ?? build;
    const id = this.renamed.get(named) ?? named;
    if (this.#used.get(switches) !== id) this.onExecuting?.(id);
    this.#used.set(switches, id);
    return id;
  }

  /**
   * The first switch applies no changed inputs. It may have been proposed before this node restarted with them, only to
   * name the build, and the other members would then keep their earlier ones.
   */
  #keptByFirstSwitch(build: number, switches: number): number | undefined {
    const first = this.record.standIns[0];
    return switches === 1 && first !== undefined && this.originals.get(first) === build ? first : undefined;
  }

  originalOf(id: number): number {
    return this.originals.get(id) ?? id;
  }

  /** Whether this node's own build executes requests, but with the files and variables of an earlier start. */
  runsEarlierInputs(active: ActiveCode): boolean {
    return this.own !== undefined && this.originals.get(this.executing(active)) === this.own;
  }

  /** Whether this process has needed a build. */
  hasExecuted(id: number): boolean {
    return [...this.#used.values()].includes(id);
  }

  /** Whether the WAL may hold entries of another build than the active one. */
  get hasSeveralBuilds(): boolean {
    return this.needed.size > 1;
  }

  /**
   * Whether a received state predates this node's builds. A peer that has yet to execute the last switch can send one.
   * It depends only on the record, so that a replay of the WAL gets the same answer.
   */
  isOutdated({ build, switches }: ActiveCode): boolean {
    // A state arrives in pieces, and these fields may be in a later one.
    if (build === undefined || switches === undefined) return false;
    return switches < (this.record.switches ?? 0) && !this.record.recent.includes(build);
  }

  /** Whether a transfer will replace the state, because the cluster has made its first switch since. */
  awaitsTransfer({ build }: ActiveCode): boolean {
    return build === undefined && Math.max(this.peerSwitches, this.record.switches ?? 0) > 0;
  }

  /** Call it after recovery. With `isForced`, the configured code replaces the active build at once. */
  start(active: ActiveCode, isForced: boolean): void {
    const { own } = this;
    if (own === undefined) return;
    const { build, switches = 0 } = active;
    const executing = this.executing(active);
    const standIns = Object.fromEntries(
      Object.entries(this.record.standIns)
        .filter(([at]) => Number(at) >= switches || this.#used.has(Number(at)))
        .map(([at, id]) => [at, this.renamed.get(id) ?? id]),
    );
    for (const [at, id] of this.#used) if (this.originals.has(id)) standIns[at] = id;
    const keepsInputs = !isForced && this.runsEarlierInputs(active);
    this.renamed.clear();
    const isKept = this.#keptByFirstSwitch(own, switches) !== undefined;
    if (build === own && !keepsInputs && !isKept) delete standIns[switches];
    else if (isForced) standIns[switches] = own;
    else if (executing === unstoredBuild)
      standIns[switches] = (isUnnamedAndExact(active) ? undefined : this.unnamed) ?? own;
    const recent = latestOf([...this.record.recent, own]);
    const known = Math.max(switches, this.peerSwitches, this.record.switches ?? 0);
    // After [X, Y, X] with X active, Y stays: the others may have switched to it while this node restarted.
    const first = Math.max(0, recent.indexOf(this.originalOf(executing)));
    this.record = { recent: recent.slice(first), standIns, switches: known };
    this.isLenient = false;
  }

  /** Lets the configured code replace the build of a state that this node has yet to receive. */
  force({ switches = 0 }: ActiveCode): void {
    const { own, record } = this;
    if (own !== undefined) this.record = { ...record, standIns: { ...record.standIns, [switches]: own } };
  }

  /** The builds that the data directory must hold. */
  get needed(): ReadonlySet<number> {
    const { recent, standIns } = this.record;
    return new Set(
      [...recent, ...Object.values(standIns), ...this.#used.values()].filter((id) => id !== unstoredBuild),
    );
  }
}
