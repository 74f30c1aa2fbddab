/** What a node learns of its cluster from its recovery on: the protocol versions, the members and their condition. */

import type { HostTypes } from '../../refinement/system-types.js';
import { PeerWatch } from '../bootstrap/peer-watch.js';
import { every } from '../environment.js';
import { hostGuard } from '../host-guard.js';
import { MemberWatch } from '../member-watch.js';
import { NodeVersions } from '../node-versions.js';
import { isNewAmong, outsidersAmong } from '../rejoin-rules.js';
import type { NodeStore } from '../storage/node-store.js';
import type { NodeContext, NodeStart } from './context.js';
import type { ResumedHost } from './resumed-host.js';

/** A simulated node with a short start has none. */
export class ClusterWatch<T extends HostTypes> {
  readonly versions: NodeVersions<T>;
  readonly members: MemberWatch<T>;
  readonly peers: PeerWatch;
  readonly #context: NodeContext<T>;
  readonly #host: ResumedHost<T>;
  readonly #outsiders: PeerWatch | undefined;
  readonly #stopAsking: (() => void) | undefined;

  constructor(context: NodeContext<T>, host: ResumedHost<T>, store: NodeStore<T> | undefined, start: NodeStart<T>) {
    const { definition, judge, cluster, environment, listener, me, contacts, offer } = context;
    const { transport, timers, askPeriodMs, draw, control } = environment;
    this.#context = context;
    this.#host = host;
    const activeInHost = hostGuard(listener.onHostThrew)(() => definition.activeVersion?.(judge.host), undefined);
    const versions = new NodeVersions({
      definition,
      environment,
      store,
      holdVersion: start.holdVersion,
      versionMin: start.versionMin,
      listener,
      contacts,
      members: () => host.versionMembers,
      active: () => (judge.state === undefined ? activeInHost() : definition.versions?.switchover?.active(judge.state)),
      offer,
      onDiskFailure: context.diskFailed,
    });
    this.versions = control.set('versions', versions);
    this.members = new MemberWatch(judge, environment, listener, () => host.health);
    const newWatch = (): PeerWatch => new PeerWatch(transport, draw(), store?.birth?.id, listener.onOtherBirth);
    this.peers = control.set('peers', newWatch());
    this.peers.incarnations = () => (context.isStopped() ? undefined : host.health?.incarnations);
    const hasOutsiders = !isNewAmong(cluster.nodes, me) && cluster.nodes.some(({ joined }) => joined === true);
    this.#outsiders = hasOutsiders ? control.set('outsiders', newWatch()) : undefined;
    // Among the members of another cluster, the node would wait forever without learning why.
    this.#stopAsking = store?.birth == null ? undefined : every(timers, 2 * askPeriodMs, () => this.askPeers());
  }

  askPeers(): void {
    const { cluster, me, phase } = this.#context;
    const host = this.#host;
    const others = host.members.filter((member) => member !== me);
    if (phase() === 'running') this.peers.askIncarnations(others);
    this.peers.ask(others);
    // If all initial nodes lost their state, they may have founded a second cluster. Only the nodes that joined the
    // first can tell. Fewer of those than there are members may just have been started on wrong data directories.
    this.#outsiders?.ask(outsidersAmong(cluster.nodes, host.health), host.versionMembers.length);
  }

  /** The node has become a member of the cluster `birth`. */
  enter(birth: number): void {
    this.peers.enter(birth);
    this.#outsiders?.enter(birth);
  }

  /** From now on, the node's owner calls `askPeers`. */
  stopAsking(): void {
    this.#stopAsking?.();
  }

  close(): void {
    this.stopAsking();
    this.versions.stop();
  }
}
