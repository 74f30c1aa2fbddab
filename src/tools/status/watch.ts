/** Logs the changes that matter to a node's operator, such as those of the leader, peers, catch-up and sessions. */

import type { Peer } from '../../node/bootstrap/peer-watch.js';
import { nonVoterWords, type Quorum, quorumOf } from '../../node/bootstrap/quorum.js';
import type { VersionStatus } from '../../node/node-versions.js';
import type { SyncStatus } from '../../node/storage/sync-status.js';
import type { ServedNode } from '../../operations/real-node/serve.js';
import type { NodeHealth } from '../../refinement/health.js';
import { onRequestFailure } from '../../services/failures.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { watchStalls } from './disk-watch.js';
import type { Log } from './events.js';
import { watchQuota } from './quota-watch.js';
import { watchResults } from './result-watch.js';
import { watchService } from './service-watch.js';
import { withSourceFrames } from './source-frames.js';
import { watchTransfers } from './transfer-watch.js';
import { exceptionWithoutData } from './withheld.js';

/** The polling interval. It is shorter than the default `viewTimeoutMs` of 500, so that views are rarely missed. */
const lookMs = 200;

/** The number of polls between probes of the peers. A probe is one datagram per peer. */
const looksPerQuestion = 5;

/** Peers that finish a bootstrap a moment after this node get two more questions before they count as absent. */
const looksUntilCutOff = 2 * looksPerQuestion + 1;

/** Several elections fit into this time, so an ordinary failover disconnects no client. */
const looksUntilLeaderLost = 5 * looksPerQuestion;

/** Polls a node and logs the changes. */
export class NodeWatch {
  readonly #node: ServedNode;
  readonly #me: EndPoint;
  readonly #log: Log;
  readonly #nameOf: (address: EndPoint) => string;
  readonly #timer: NodeJS.Timeout;
  readonly #compareStall: ReturnType<typeof watchStalls>;
  readonly #compareQuota: ReturnType<typeof watchQuota>;
  readonly #compareService: ReturnType<typeof watchService>;
  readonly #compareResults: ReturnType<typeof watchResults>;
  readonly #compareTransfers: ReturnType<typeof watchTransfers>;
  readonly #stopFailures: () => void;
  #looks = 0;
  #slowSyncs = 0;
  #looksWithoutQuorum = 0;
  #looksWithoutLeader = 0;
  #awaitsLeader = false;
  #last: NodeHealth | undefined;
  #versions: VersionStatus | undefined;
  #answering: ReadonlyMap<EndPoint, boolean> = new Map();

  /** Starts to watch a node that has joined its cluster. `nameOf` gives the ID of the node at an address. */
  constructor(node: ServedNode, log: Log, nameOf: (address: EndPoint) => string, me: EndPoint) {
    this.#node = node;
    this.#me = me;
    this.#log = log;
    this.#nameOf = nameOf;
    this.#compareTransfers = watchTransfers(log, nameOf);
    this.#compareStall = watchStalls((fields) => log('warn', 'diskStalled', fields));
    this.#compareQuota = watchQuota(log, nameOf);
    this.#compareService = watchService(log, nameOf);
    this.#compareResults = watchResults(log, nameOf);
    this.#stopFailures = onRequestFailure(({ request, error, stack: bundled }) => {
      const stack = bundled && withSourceFrames(bundled);
      const thrown = exceptionWithoutData(stack);
      const message = `${request} failed with an internal error${stack === undefined ? '' : `: ${thrown.message}`}`;
      log('error', 'requestFailed', { message, request, stack: thrown.stack }, { message: error, stack });
    });
    this.#timer = setInterval(() => this.look(), lookMs).unref();
    this.look();
  }

  /** Polls the node once. */
  look(): void {
    if (this.#looks++ % looksPerQuestion === 0) this.#node.askPeers();
    const { health, peers, versions, quota, service, confirmation, syncs } = this.#node.observed();
    if (syncs !== undefined) this.#compareSyncs(syncs);
    if (versions !== undefined) this.#compareVersions(versions);
    if (quota !== undefined) this.#compareQuota(quota);
    if (service !== undefined) this.#compareService(service);
    if (confirmation !== undefined) this.#compareResults(confirmation);
    if (health !== undefined) this.#compareTransfers(health);
    this.#comparePeers(peers);
    if (health !== undefined) this.#compareQuorum(quorumOf(this.#me, health, peers));
    if (health?.needsLeader) this.#compareLeader(health, peers);
    if (health !== undefined && this.#last !== undefined) this.#compare(this.#last, health);
    this.#last = health ?? this.#last;
  }

  /** Whether the last of the events `leaderLost` and `leaderBack` was the former. */
  get hasLostLeader(): boolean {
    return this.#looksWithoutLeader >= looksUntilLeaderLost;
  }

  /** Stops polling. */
  end(): void {
    clearInterval(this.#timer);
    this.#stopFailures();
  }

  #compareSyncs({ pendingMs, slowCount, lastSlowMs: ms }: SyncStatus): void {
    if (slowCount > this.#slowSyncs)
      this.#log('warn', 'slowSync', { message: `a sync of the write-ahead log took ${ms} ms`, ms });
    this.#slowSyncs = slowCount;
    this.#compareStall(pendingMs);
  }

  #compareVersions(now: VersionStatus): void {
    const { supported, agreed, active = 1, waitingFor } = now;
    const before = this.#versions;
    this.#versions = now;
    if (waitingFor.length > 0 && String(waitingFor) !== String(before?.waitingFor)) {
      const names = waitingFor.map(this.#nameOf);
      const message = `the cluster stays on protocol version ${agreed} until these members support version ${supported}: ${names.join(', ')}`;
      this.#log('info', 'versionWaiting', { supported, agreed, for: names, message });
    }
    if (agreed > (before?.agreed ?? 1)) this.#log('info', 'versionAgreed', { version: agreed });
    if (active > (before?.active ?? 1)) this.#log('info', 'versionActive', { version: active });
  }

  #compareQuorum(quorum: Quorum): void {
    if (quorum.isLost) {
      if (++this.#looksWithoutQuorum === looksUntilCutOff) {
        const message = `too few members are reachable for a quorum${nonVoterWords(quorum, this.#nameOf)}`;
        this.#log('warn', 'quorumLost', { message });
      }
      return;
    }
    if (this.#looksWithoutQuorum >= looksUntilCutOff)
      this.#log('info', 'quorumBack', { message: 'a quorum is reachable again' });
    this.#looksWithoutQuorum = 0;
  }

  /** If a link fails in one direction, the node may still know a leader that never hears it. */
  #compareLeader({ leader }: NodeHealth, peers: readonly Peer[]): void {
    const isSilent = peers.some(({ address, answers }) => address === leader?.address && !answers);
    if (leader?.address !== undefined && !isSilent) {
      if (this.hasLostLeader) this.#log('info', 'leaderBack', { message: 'a leader is reachable again' });
      this.#looksWithoutLeader = 0;
    } else if (this.#looksWithoutQuorum > 0) {
      // The election after a lost quorum gets the full time.
      if (!this.hasLostLeader) this.#looksWithoutLeader = 0;
    } else if (++this.#looksWithoutLeader === looksUntilLeaderLost)
      this.#log('warn', 'leaderLost', {
        message: "a quorum is reachable, but no leader: check this node's network connections",
      });
  }

  #comparePeers(peers: readonly Peer[]): void {
    for (const { address, answers } of peers) {
      const answered = this.#answering.get(address) ?? true;
      if (answered === answers) continue;
      if (answers) this.#log('info', 'peerBack', { peer: this.#nameOf(address) });
      else this.#log('warn', 'peerLost', { peer: this.#nameOf(address) });
    }
    this.#answering = new Map(peers.map(({ address, answers }) => [address, answers]));
  }

  #compare(before: NodeHealth, now: NodeHealth): void {
    const { leader, behind, sessionsMissed = 0 } = now;
    // A poll during an election sees the new view before it has a leader.
    const isElected = this.#awaitsLeader && leader?.address !== undefined;
    if (leader !== undefined && (isElected || leader.view !== before.leader?.view)) {
      this.#awaitsLeader = leader.address === undefined;
      const name = leader.address === undefined ? undefined : this.#nameOf(leader.address);
      this.#log('info', 'leader', { leader: name, view: leader.view });
    }
    if (behind !== undefined && before.behind === undefined) this.#log('info', 'catchUpBegun', { behind });
    if (behind === undefined && before.behind !== undefined) this.#log('info', 'catchUpEnded', {});
    const missed = sessionsMissed - (before.sessionsMissed ?? 0);
    if (missed > 0) {
      const message =
        'clients used sessions that had been evicted, and will open new ones; if this happens often, raise sessionsMax';
      this.#log('warn', 'sessionExpired', { requests: missed, message });
    }
  }
}
