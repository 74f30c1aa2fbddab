/** Reads the nodes of any system from outside, for `status` and the dashboard (docs/adr/0046-node-reports.md). */

import { openClientSocket } from '../../client/session-port.js';
import type { ClusterStatus } from '../../define/tools/cluster-status.js';
import type { ShardsReader } from '../../define/tools/shards.js';
import type { ShardsView } from '../../define/tools/shards-view.js';
import type { KeyNews } from '../../network/encryption/sealing.js';
import type { Transport } from '../../network/transport.js';
import { bootstrapCodec } from '../../node/bootstrap/messages.js';
import type { ReportedEvent, ReportedState } from '../../operations/admin/reports/report.js';
import { ReportClient, type ReportSocket } from '../../operations/admin/reports/report-client.js';
import { type ClusterConfig, clientSocketFor } from '../../operations/config/cluster-file.js';
import { type EndPoint, parseEndPoint } from '../../spec/endpoint.js';
import { groupAddress } from '../../spec/groups.js';
import { E } from '../../spec/prelude.js';
import type { ClusterView } from './cluster-view.js';
import { EventHistory } from './event-history.js';
import { type Answers, statesIn } from './node-views.js';
import { addressesIn, isRemoved, type Layout, layoutAfter, layoutOf, summaryOf } from './sections.js';
import { verdictOf } from './verdict.js';

/** Selects the data that a monitor shows. */
export interface MonitorOptions {
  /** Whether views may contain users' data: the judge's differences, exception messages and range bounds. */
  readonly userData: boolean;
  /** For a sharded system. The monitor closes it. */
  readonly shards?: ShardsReader | undefined;
  /** See `SystemTools`. */
  readonly needsEveryNode?: boolean | undefined;
  /** The system's own `status` tool, which may have a rule for when the cluster serves. */
  readonly status?: ((timeoutMs: number) => Promise<ClusterStatus>) | undefined;
  /** Decodes the application's bytes in the judge's evidence. */
  readonly readable?: ((evidence: string) => string) | undefined;
}

/** The part of a transport that a monitor needs. */
export type MonitorSocket = ReportSocket & Pick<Transport<unknown>, 'obstacle' | 'know' | 'close'>;

/** Keys that are on their way for longer than this are unavailable. */
const pieceMsMax = 5_000;

const hidden = '(hidden)';

const withoutKeys = ({ ranges, moves }: ShardsView): ShardsView => ({
  ranges: ranges.map((range) => ({ ...range, lo: range.lo && hidden, hi: range.hi && hidden })),
  moves: moves.map((move) => ({ ...move, next: move.next && hidden, hi: move.hi && hidden })),
});

/** Polls a cluster. It only reads. */
export class ClusterMonitor {
  readonly #config: ClusterConfig;
  readonly #options: MonitorOptions;
  readonly #socket: MonitorSocket;
  readonly #client: ReportClient;
  readonly #history = new EventHistory();
  #layout: Layout;
  #before: ReadonlyMap<EndPoint, ReportedState> = new Map();
  /** The nodes of the configuration, and those of the groups that were added since it was written. */
  #nodes: ClusterConfig['nodes'];
  readonly #learnedKeys = new Set<EndPoint>();
  /** Since when each range has had no owner, by its lower bound. */
  #unownedSinceMs: ReadonlyMap<string, number> = new Map();
  #isKeyRefused = false;

  /** Takes over `socket`. */
  constructor(config: ClusterConfig, options: MonitorOptions, socket: MonitorSocket) {
    this.#config = config;
    this.#nodes = config.nodes;
    this.#layout = layoutOf(config.nodes);
    this.#options = options;
    this.#socket = socket;
    this.#client = new ReportClient(socket, options.userData);
  }

  /** Opens a socket. `Left`: why that is not possible, in one sentence. */
  static async open(config: ClusterConfig, options: MonitorOptions): Promise<E.Either<string, ClusterMonitor>> {
    let monitor: ClusterMonitor | undefined;
    const onNews = (news: KeyNews): void => {
      if (monitor !== undefined && news.what === 'refused') monitor.#isKeyRefused = true;
      config.keys?.onNews?.(news);
    };
    const keys = config.keys && { ...config.keys, onNews };
    const opened = await openClientSocket(config.wireName ?? config.system, bootstrapCodec, {
      ...clientSocketFor(config),
      keys,
    });
    if (E.isLeft(opened)) return opened;
    monitor = new ClusterMonitor(config, options, opened.right);
    return E.right(monitor);
  }

  /**
   * Asks every node, and waits up to `timeoutMs` for members that do not answer. Rates cover the time since the
   * previous poll. Call it again only after it has resolved. `own` is for a caller that runs the `status` tool itself.
   */
  async poll(timeoutMs: number, own = this.#options.status?.(timeoutMs)): Promise<ClusterView> {
    const { cluster, system } = this.#config;
    const { needsEveryNode, userData } = this.#options;
    const [first, shards, status] = await Promise.all([
      this.#ask(timeoutMs),
      this.#options.shards?.read(timeoutMs),
      own,
    ]);
    const answers = new Map([...first, ...(await this.#askNewGroups(shards?.groups ?? {}, timeoutMs))]);
    const timeMs = Date.now();
    if (answers.size > 0) this.#isKeyRefused = false;
    const refusal = 'the nodes reject this key; pass --key with a key that their configuration lists';
    const summary = summaryOf(this.#layout, {
      answers,
      before: this.#before,
      obstacle: this.#isKeyRefused ? refusal : this.#socket.obstacle,
      canAsk: (address) => this.#canAsk(address),
    });
    const { nodes } = summary;
    const reported = nodes.map(({ id, address }) => {
      const answer = answers.get(address as EndPoint);
      return [id, answer?.tag === 'report' ? answer.report.events.map(this.#readable) : []] as const;
    });
    this.#history.add(timeMs, new Map(reported), nodes, shards);
    const verdict = verdictOf(summary, {
      hasQuorum: this.#layout.sections.some(({ roster }) => roster.quorum !== undefined),
      needsEveryNode,
      shards,
      overdue: this.#overdueIn(shards),
      own: status,
    });
    this.#before = statesIn(answers);
    return {
      cluster,
      system,
      timeMs,
      ...summary,
      ...verdict,
      ...(verdict.shards && !userData && { shards: withoutKeys(verdict.shards) }),
      events: this.#history.events,
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.#socket.close(), this.#options.shards?.close()]);
  }

  #canAsk(address: EndPoint): boolean {
    return (this.#config.keys?.members.has(address) ?? true) || this.#learnedKeys.has(address);
  }

  readonly #readable = (event: ReportedEvent): ReportedEvent => {
    const { refusal } = event;
    const { readable } = this.#options;
    if (refusal?.difference === undefined || readable === undefined) return event;
    const { difference, sides } = refusal;
    const shown = sides && { ...sides, host: readable(sides.host), protocol: readable(sides.protocol) };
    return { ...event, refusal: { ...refusal, difference: readable(difference), ...(shown && { sides: shown }) } };
  };

  #overdueIn(shards: ShardsView | undefined): ReadonlySet<string> {
    const nowMs = performance.now();
    const unowned = shards?.ranges.filter(({ owner }) => owner === null) ?? [];
    this.#unownedSinceMs = new Map(unowned.map(({ lo }) => [lo, this.#unownedSinceMs.get(lo) ?? nowMs]));
    return new Set([...this.#unownedSinceMs].flatMap(([lo, sinceMs]) => (nowMs - sinceMs > pieceMsMax ? [lo] : [])));
  }

  /** Adds the groups that belong to the cluster, but not to the configuration, and asks their nodes. */
  async #askNewGroups(groups: NonNullable<ShardsView['groups']>, timeoutMs: number): Promise<Answers> {
    const added = Object.entries(groups).flatMap(([group, members]) => {
      const isMember = this.#layout.groups.members?.includes(groupAddress(group)) === true;
      if (!isMember || this.#nodes.some((node) => node.group === group)) return [];
      return members.flatMap(({ address: id, key }) => {
        const address = parseEndPoint(id);
        return E.isLeft(address) ? [] : [{ id, address: address.right, group, joined: true, key }];
      });
    });
    if (added.length === 0) return new Map();
    for (const { address, key } of added) {
      this.#socket.know(address, key ?? '');
      if (key) this.#learnedKeys.add(address);
    }
    const nodes = added.map(({ key: _, ...node }) => node);
    this.#nodes = [...this.#nodes, ...nodes];
    const layout = { ...this.#layout, sections: [...this.#layout.sections, ...layoutOf(nodes).sections] };
    const answers = await this.#askNodes(
      nodes.map(({ address }) => address),
      layout,
      timeoutMs,
    );
    this.#layout = layoutAfter(layout, answers);
    return answers;
  }

  /** Asks the known nodes, and then the members that their answers reveal. */
  async #ask(timeoutMs: number): Promise<Answers> {
    // The cluster may have been bootstrapped again, with a lower configuration number, while no node answered.
    const known = this.#before.size === 0 ? layoutOf(this.#nodes) : this.#layout;
    const asked = addressesIn(this.#layout);
    const answers = new Map(await this.#askNodes(asked, known, timeoutMs));
    const first = layoutAfter(known, answers);
    const revealed = addressesIn(first).filter((address) => !asked.includes(address));
    if (revealed.length > 0)
      for (const [address, answer] of await this.#askNodes(revealed, known, timeoutMs)) answers.set(address, answer);
    if (statesIn(answers).size > 0) this.#layout = layoutAfter(first, answers);
    return answers;
  }

  #askNodes(addresses: readonly EndPoint[], known: Layout, timeoutMs: number): Promise<Answers> {
    return this.#client.ask({
      targets: addresses.filter((address) => this.#canAsk(address)),
      timeoutMs,
      // A removed node that answered last time may be on its way back in.
      isGone: (target, answers) => !this.#before.has(target) && isRemoved(layoutAfter(known, answers), target),
    });
  }
}
