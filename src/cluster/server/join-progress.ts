/**
 * Log and error messages about joining a cluster: missing peers, mismatched settings, and the reasons why a node is
 * rejected (src/node/bootstrap/README.md).
 */

import { dirname, join } from 'node:path';
import type { System } from '../../define/define-system.js';
import { monotonicNowMs } from '../../host/real-time.js';
import { wireVersion } from '../../network/frame.js';
import { isNewAmong } from '../../node/rejoin-rules.js';
import type { RepairDelay } from '../../node/repair-wait.js';
import { snapshotTerm } from '../../node/storage/identity.js';
import type { ClusterConfig } from '../../operations/config/cluster-file.js';
import {
  type IncarnationRecord,
  readIncarnation,
  removeIncarnation,
  writeIncarnation,
} from '../../operations/real-node/incarnation-file.js';
import { peerReleaseMin } from '../../operations/real-node/release-fence.js';
import type { ServeOptions, TakenPart } from '../../operations/real-node/serve.js';
import { packageVersion } from '../../platform/package-root.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { groupsOf } from '../../spec/groups.js';
import type { Log } from '../../tools/status/events.js';

type Waiting = Parameters<ServeOptions['onWaiting']>[0];
type Refusal = Parameters<ServeOptions['onExcluded']>[0];
type TooOld = Parameters<NonNullable<ServeOptions['onTooOld']>>[0];
type OutdatedPeer = Parameters<NonNullable<ServeOptions['onOutdatedPeer']>>[0];

/** Bootstrap normally finishes within this time, so only longer waits are logged. */
const patienceMs = 1000;

/** Rate-limits the warning about an incompatible build, because its sender may retry forever. */
const otherBuildLogMs = 60_000;

/** What to do about a node, or the client at `client`, that speaks `version` of the wire. */
const otherBuildAdvice = (client: EndPoint | undefined, version: number): string => {
  if (version >= wireVersion)
    return 'run the same build everywhere, or one that supports both versions (docs/upgrade.md)';
  return client === undefined
    ? 'a cluster of that release cannot be upgraded node by node: move its data to a new cluster (docs/upgrade.md)'
    : `its requests will time out: upgrade the program at ${client} to this release (docs/upgrade.md)`;
};

/** Identifies the node in messages. */
export interface NodeName {
  readonly config: ClusterConfig;
  /** The path of the cluster configuration. */
  readonly file: string;
  readonly id: string;
  /** Whether the node loses its state when the process exits. */
  readonly inMemory: boolean;
  /** Whether the node was started with `--join`. */
  readonly joins?: boolean | undefined;
  readonly system: Pick<System, 'settingPlaces'>;
  readonly consent?: ServeOptions['consent'];
}

/** `sentence`, with the source line after each setting that has one. */
export const withPlaces = (sentence: string, { settingPlaces: places }: NodeName['system']): string =>
  sentence.replace(/\w[\w:.]*\w/g, (word) => (places?.has(word) ? `${word} (${places.get(word)})` : word));

/** The message for two nodes that were restored from different snapshots, or of which only one was restored. */
const otherSnapshots = (other: string | undefined): string =>
  `this node and node ${other} were not restored from the same snapshots. Run ironkeel snapshot restore with the same files for every node, and with the same --placement or --bump-revision`;

/** Two systems differ in most of their parameters too, and listing those would hide the cause. */
const otherSystem = (other: string | undefined, { system }: ClusterConfig): string =>
  `this node runs ${system}, but node ${other} runs another system; set "system" to the same value on every node`;

const beginAnew = 'To start a new, empty cluster, stop every node and restart each with --forget';

const newClusterAdvice =
  'Restart it with its original data directory. To start a new, empty cluster instead, remove the data directories of all nodes, and run ironkeel init';

const repairWords = (delay: RepairDelay): string => {
  const differed = "this node's state differed from the other replicas' (STATE_DIFFERS)";
  if (delay.tag === 'majority')
    return `${differed}: it copies theirs once a majority runs without it. If a majority has stopped for the same reason, restore a new cluster (docs/repair.md)`;
  const until = new Date(Date.now() + delay.leftMs).toISOString();
  return `${differed} again after a repair, so the next one waits until ${until}. Remove the cause, and restart the node with --repair to skip the wait (docs/repair.md)`;
};

/** The error message for a node that the cluster rejects. */
const exclusionSentence = (
  { config, id, file, inMemory, system }: NodeName,
  refusal: Refusal,
  different: Waiting['different'],
  mayJoin: boolean,
) => {
  const teller = config.nodes[refusal.by]?.id;
  const cannot = `Node ${id} cannot join cluster "${config.cluster}"`;
  if (refusal.reason === 'FORGOTTEN') {
    return `${cannot}: node ${teller} reports that it is already a member, but it has lost its state. The other nodes continue without it. ${mayJoin ? 'Restart it with --join to rejoin' : inMemory ? beginAnew : newClusterAdvice}.`;
  }
  if (refusal.reason === 'OTHER_WIRE') {
    return `${cannot}: the cluster uses a wire version that this build does not support. Run the same build as node ${teller}.`;
  }
  const names = different[refusal.by] ?? [];
  if (names.includes('system')) return `${cannot}: ${otherSystem(teller, config)}.`;
  if (names.includes(snapshotTerm))
    return `${cannot}: ${otherSnapshots(teller)}.${mayJoin ? ' If the cluster is already running, start this node with --join on an empty data directory instead.' : ''}`;
  const differs = (what: string): string =>
    `${cannot}: ${file} differs from the configuration of node ${teller} in ${what}. Cluster-wide settings must be identical on every node. Correct the file that is wrong.`;
  if (names.length > 0) return differs(withPlaces(names.join(', '), system));
  // A new node learns only that something differs, and that may be the snapshots that the cluster was restored from.
  return `${differs('parameters, application or initial nodes')} If the files agree and this node or its cluster was restored from snapshots, start the node with --join on an empty data directory.`;
};

/** Logs a node's progress in joining its cluster, and manages the marker file of an in-memory node. */
export class JoinProgress {
  readonly #name: NodeName;
  readonly #log: Log;
  readonly #path: string;
  #timer: NodeJS.Timeout | undefined;
  #different: Waiting['different'] = [];
  #entered = false;
  /** Whether the marker file shows that the node was a member and has lost its state. */
  #hasForgotten = false;
  #returning = false;
  #autoJoins = false;
  #awaitsConsent = false;
  #witnesses: readonly string[] = [];
  #isCopyingOrigin = false;
  #repairWords: string | undefined;
  /** Whether the node was added after bootstrap. */
  readonly #isNew: boolean;
  /** `reading`: the node has a data directory, and does not know yet whether it had joined a cluster. */
  #restart: 'no' | 'reading' | 'yes';
  #missing: readonly string[];
  /** The last warning about each sender with an incompatible build, and its time. */
  readonly #otherBuilds = new Map<string, { readonly words: string; readonly toldMs: number }>();

  /** `hasData`: whether an earlier process has left a data directory. */
  constructor(name: NodeName, log: Log, hasData: boolean) {
    this.#restart = hasData ? 'reading' : 'no';
    this.#name = name;
    this.#log = log;
    this.#isNew = name.config.nodes.some(({ id, joined }) => id === name.id && joined === true);
    this.#missing = name.config.nodes.flatMap(({ id }) => (id === name.id ? [] : [id]));
    this.#path = join(dirname(name.file), `ironkeel-${name.config.cluster}-${name.id}.life`);
  }

  /**
   * Returns an error message if the marker file shows that the node has lost its state. `forget` deletes the marker
   * first, for an operator who is starting a new cluster.
   */
  objection(forget: boolean): string | undefined {
    if (forget) removeIncarnation(this.#path);
    const before = readIncarnation(this.#path);
    this.#hasForgotten = before !== undefined;
    this.#waitLonger();
    return before && this.#forgotten(before);
  }

  /** The node has read its data directory. `isRestart`: it had joined a cluster before. */
  recovered(isRestart: boolean): void {
    this.#restart = isRestart ? 'yes' : 'no';
    this.#isCopyingOrigin = false;
  }

  /** The data directory is a copy, and these peers have not said yet whether it is outdated. */
  awaitsWitnesses(peers: readonly string[]): void {
    this.#witnesses = peers;
    clearTimeout(this.#timer);
    this.#log('warn', 'waiting', { for: peers, message: this.waitingWords });
  }

  /** The node's state differed, and it does not replace that yet. */
  delaysRepair(delay: RepairDelay): void {
    this.#repairWords = repairWords(delay);
    clearTimeout(this.#timer);
    this.#log('warn', 'waiting', { for: [], message: this.waitingWords });
  }

  /** The node has found that its cluster was restored, and fetches the restored state. */
  copyingOrigin(): void {
    this.#isCopyingOrigin = true;
    this.#waitLonger();
  }

  /** Called when `--auto-join` has ruled out a bootstrap. */
  autoJoins(): void {
    this.#autoJoins = true;
    this.awaitsConsent(false);
  }

  /** Called when the first node begins or ends its wait for `ironkeel init`. */
  awaitsConsent(isAwaiting: boolean): void {
    this.#awaitsConsent = isAwaiting;
    this.#waitLonger();
  }

  /** Called when a node without state asks to join the running cluster. */
  returning(): void {
    this.#returning = true;
    this.#log('info', 'returning', { message: this.waitingWords });
    this.#waitLonger();
  }

  /** Called when the node has joined. Writes the marker file if the node runs in memory. */
  enter({ birth, life }: TakenPart): void {
    this.#entered = true;
    clearTimeout(this.#timer);
    const { config, id, inMemory } = this.#name;
    if (this.#restart === 'no' && !this.#returning && !this.#isNew) this.#warnOfJoinedNodes();
    if (!inMemory) return;
    const record: IncarnationRecord = {
      cluster: config.cluster,
      node: id,
      birth,
      life,
      since: new Date().toISOString(),
    };
    try {
      writeIncarnation(this.#path, record);
    } catch (error) {
      const message = `cannot record the incarnation ID on disk, so after a restart only the other nodes can detect that this node has lost its state: ${String(error)}`;
      this.#log('warn', 'lifeNotKept', { message });
    }
  }

  /** Called when the set of missing peers, or of peers with different settings, changes. */
  waiting({ missing, different }: Waiting): void {
    const { nodes } = this.#name.config;
    for (const [i, terms] of different.entries()) {
      if (terms.length === 0 || String(terms) === String(this.#different[i] ?? [])) continue;
      const other = nodes[i]?.id;
      const differs = terms.includes(snapshotTerm)
        ? otherSnapshots(other)
        : `the configuration of node ${other} differs from this node's in ${withPlaces(terms.join(', '), this.#name.system)}; cluster-wide settings must be identical on every node`;
      const message = terms.includes('system') ? otherSystem(other, this.#name.config) : differs;
      this.#log('warn', 'differs', { other, terms, message });
    }
    this.#different = different;
    this.#missing = missing.map((i) => nodes[i]?.id ?? '');
    if (!this.#entered) this.#waitLonger();
  }

  /** Warns that `source` runs an incompatible build, which uses wire version `version`. */
  otherBuild(source: EndPoint, version: number): void {
    const id = this.#name.config.nodes.find(({ address }) => address === source)?.id;
    const who = id === undefined ? 'a client' : `node ${id}`;
    const words =
      version === wireVersion
        ? `${who} sends messages that this build cannot decode, although both use wire version ${version}`
        : `${who} uses wire version ${version} and this build uses ${wireVersion}, so they cannot communicate`;
    const nowMs = monotonicNowMs();
    // Clients share one entry per version: each has a port of its own, and their number has no bound.
    const sender = id === undefined ? `clients of version ${version}` : who;
    const last = this.#otherBuilds.get(sender);
    if (last?.words === words && nowMs - last.toldMs < otherBuildLogMs) return;
    this.#otherBuilds.set(sender, { words, toldMs: nowMs });
    const message = `${words}; ${otherBuildAdvice(id === undefined ? source : undefined, version)}`;
    this.#log('warn', 'otherBuild', { source, version, message });
  }

  /** Explains why the node is waiting, including any missing peer that runs an incompatible build. */
  get waitingWords(): string {
    const others = this.#missing.flatMap((id) => this.#otherBuilds.get(`node ${id}`)?.words ?? []);
    return [this.#waitingFor, ...others].join('; ');
  }

  /** `waitingWords` for clients and probes, which must not learn this machine's paths. */
  get publicWaitingWords(): string {
    return this.#awaitsConsent
      ? 'this node holds no state of its cluster, and is waiting for ironkeel init: its log has the details'
      : this.waitingWords;
  }

  get #waitingFor(): string {
    if (this.#restart === 'reading' && this.#repairWords !== undefined) return this.#repairWords;
    if (this.#restart === 'reading')
      return this.#witnesses.length === 0
        ? 'this node is reading its data directory'
        : `this node's data directory is a copy, and only its peers can tell whether it lacks acknowledged writes: waiting for ${this.#witnesses.join(', ')}. If the node has not run since the copy was made, restart it once with --accept-copy`;
    if (this.#awaitsConsent) return `this node is waiting, because ${this.#name.consent?.request(false)}`;
    if (this.#isCopyingOrigin)
      return 'the cluster was restored from snapshots, and this node is copying that state from a member; a node that is not a member may get it only after ironkeel member add or member replace';
    if (this.#restart === 'yes' && !this.#returning)
      return 'this node has restarted from its data directory, and is contacting the other members';
    const group = groupsOf(this.#name.config.nodes).find(({ nodes }) => nodes.some(({ id }) => id === this.#name.id));
    if (group?.joined === true)
      return `this node is not a voting member yet: run ironkeel group add ${group.name} if its group is new, or ironkeel member add ${this.#name.id} if only the node is; a member that lost its state rejoins by itself`;
    if (this.#isNew)
      return this.#returning
        ? `this node is new: it becomes a voting member after you run ironkeel member add ${this.#name.id} (or member replace) and it has caught up`
        : 'this node is new, and no member of the cluster has answered yet; members that do not know its key yet answer only after ironkeel member add or member replace';
    if (this.#returning)
      return 'this node has lost its state: it rejoins once a majority of the members with intact state is reachable, and it has copied their state. If it was removed, run ironkeel member add';
    if (this.#hasForgotten)
      return `this node was a member and has lost its state: it is waiting for members that still have theirs. ${beginAnew}`;
    if (this.#autoJoins)
      return this.#name.config.bootstrap === false
        ? 'this node has no state of a running cluster, and is waiting for a member. If the cluster is new or was just restored, remove "bootstrap: false" until its nodes are ready'
        : 'this node has found that its cluster exists, and is waiting for a member. If all members have lost their state, restore a backup into empty data directories';
    if (this.#name.joins === true)
      return 'this node was started with --join, and is waiting for a member of the running cluster. The nodes of a new or restored cluster must start without --join';
    if (this.#missing.length === 0) return 'the cluster is about to bootstrap';
    return `the cluster bootstraps once all its nodes are running: waiting for ${this.#missing.join(', ')}`;
  }

  /** Cancels the waiting message, and returns the error for a node that the cluster rejects. */
  excluded(refusal: Refusal, mayJoin: boolean): string {
    clearTimeout(this.#timer);
    return exclusionSentence(this.#name, refusal, this.#different, mayJoin);
  }

  /** The error for a node whose cluster ID differs from that of `members`. */
  ofOtherBirth(members: readonly EndPoint[]): string {
    const { config, id } = this.#name;
    const names = members.map((member) => config.nodes.find(({ address }) => address === member)?.id ?? member);
    const mend = this.#name.inMemory
      ? 'Restart it'
      : "Pass the correct directory with --data-dir, or treat the node's state as lost";
    const areJoined = members.every((member) => isNewAmong(config.nodes, member));
    const split =
      areJoined && !this.#isNew
        ? ` If this node lost its state and bootstrapped a second cluster, the writes that it accepted since are not in the first; set "bootstrap: false" to prevent that. If the other state is the wrong one, stop ${names.join(', ')} instead.`
        : '';
    return `Node ${id} cannot join cluster "${config.cluster}": ${this.#name.inMemory ? 'its state' : 'its data directory'} has a different cluster ID from that of ${names.join(', ')}, so it comes from another bootstrap. ${mend}.${split}`;
  }

  /** The error for a node whose build is too old for its cluster. */
  tooOld({ version, supported, peer }: TooOld): string {
    const { config, id } = this.#name;
    return `Node ${id} cannot join cluster "${config.cluster}": node ${this.#idOf(peer)} reports that the cluster has switched to version ${version} of the ${config.system} protocol, and this build supports versions up to ${supported}. Use a newer build.`;
  }

  /** Warns of a node that is too old for the cluster. Old builds cannot report that themselves. */
  outdatedPeer({ peer, version, agreed }: OutdatedPeer): void {
    const message = `node ${this.#idOf(peer)} is ignored: it uses protocol version ${version}, and the cluster has switched to version ${agreed}; upgrade that node`;
    this.#log('warn', 'peerOutdated', { peer: this.#idOf(peer), version, agreed, message });
  }

  /** Warns of a node that is ignored under any protocol version. */
  oldRelease(peer: EndPoint, release: string): void {
    const message = `node ${this.#idOf(peer)} is ignored: it runs release ${release}, and this node runs ${packageVersion()}, which needs peers of ${peerReleaseMin} or later; upgrade that node (docs/upgrade.md)`;
    this.#log('warn', 'peerOutdated', { peer: this.#idOf(peer), message });
  }

  /** They may be spare nodes, or the stalled members of the cluster that this node founded before it lost its disk. */
  #warnOfJoinedNodes(): void {
    const joined = this.#name.config.nodes.flatMap(({ id, joined }) => (joined === true ? [id] : []));
    if (joined.length === 0) return;
    const message = `this node has bootstrapped a new cluster, although the configuration marks ${joined.join(', ')} as joined. If they are members already, stop this node, because it serves a second cluster. Set "bootstrap: false" to prevent this`;
    this.#log('warn', 'bootstrapped', { message });
  }

  #idOf(peer: EndPoint): string {
    return this.#name.config.nodes.find(({ address }) => address === peer)?.id ?? peer;
  }

  /** Cancels the waiting message. */
  end(): void {
    clearTimeout(this.#timer);
  }

  #waitLonger(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      const message = this.waitingWords;
      if (this.#awaitsConsent) this.#log('warn', 'waiting', { for: [], message });
      else this.#log('info', 'waiting', { for: this.#missing, message });
    }, patienceMs);
  }

  #forgotten({ since }: IncarnationRecord): string {
    const when = since === '' ? '' : ` (since ${since})`;
    return `it was a member of cluster "${this.#name.config.cluster}"${when} with --in-memory, and has lost its state (recorded in ${this.#path}). Nodes that are still running continue without it. If any of them joined later, add them to this node's configuration. ${beginAnew}`;
  }
}
