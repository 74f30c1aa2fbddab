/** Reads the nodes of any system from outside, for `status` and the dashboard (docs/adr/0046-node-reports.md). */
import { bootstrapCodec } from '../../bootstrap/messages.js';
import { openClientSocket } from '../../client/session-port.js';
import type { KeyNews } from '../../network/encryption/sealing.js';
import type { Transport } from '../../network/transport.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ReportedState } from '../admin/reports/report.js';
import { ReportClient } from '../admin/reports/report-client.js';
import { type ClusterConfig, clientSocketFor } from '../config/cluster-file.js';
import type { ShardsReader } from '../define/tools/shards.js';
import type { ShardsView } from '../define/tools/shards-view.js';
import { serviceHealthOf } from './cluster-health.js';
import type { ClusterView } from './cluster-view.js';
import { EventHistory } from './event-history.js';
import { type Answers, statesIn } from './node-views.js';
import { addressesIn, isRemoved, type Layout, layoutAfter, layoutOf, summaryOf } from './sections.js';

/** Selects the data that a monitor shows. */
export interface MonitorOptions {
  /** Whether views may contain users' data: the judge's differences, exception messages and range bounds. */
  readonly userData: boolean;
  /** For a sharded system. The monitor closes it. */
  readonly shards?: ShardsReader | undefined;
  /** See `SystemTools`. */
  readonly needsEveryNode?: boolean | undefined;
}

const hidden = '(hidden)';

const withoutKeys = ({ ranges, moves }: ShardsView): ShardsView => ({
  ranges: ranges.map((range) => ({ ...range, lo: range.lo && hidden, hi: range.hi && hidden })),
  moves: moves.map((move) => ({ ...move, next: move.next && hidden, hi: move.hi && hidden })),
});

/** Polls a cluster. It only reads. */
export class ClusterMonitor {
  readonly #config: ClusterConfig;
  readonly #options: MonitorOptions;
  readonly #socket: Transport<unknown>;
  readonly #client: ReportClient;
  readonly #history = new EventHistory();
  #layout: Layout;
  #before: ReadonlyMap<EndPoint, ReportedState> = new Map();
  #shardsBefore: ShardsView | undefined;
  #isKeyRefused = false;

  private constructor(config: ClusterConfig, options: MonitorOptions, socket: Transport<unknown>) {
    this.#config = config;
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
    monitor = new ClusterMonitor(config, options, opened.right as Transport<unknown>);
    return E.right(monitor);
  }

  /**
   * Asks every node, and waits up to `timeoutMs` for members that do not answer. Rates cover the time since the
   * previous poll. Call it again only after it has resolved.
   */
  async poll(timeoutMs: number): Promise<ClusterView> {
    const { cluster, system } = this.#config;
    const [answers, shards] = await Promise.all([this.#ask(timeoutMs), this.#options.shards?.read(timeoutMs)]);
    const timeMs = Date.now();
    if (answers.size > 0) this.#isKeyRefused = false;
    const refusal = 'the nodes reject this key; pass --key with a key that their configuration lists';
    const summary = summaryOf(this.#layout, {
      answers,
      before: this.#before,
      shards,
      obstacle: this.#isKeyRefused ? refusal : this.#socket.obstacle,
      canAsk: (address) => this.#canAsk(address),
    });
    const { nodes } = summary;
    const reported = nodes.map(({ id, address }) => {
      const answer = answers.get(address as EndPoint);
      return [id, answer?.tag === 'report' ? answer.report.events : []] as const;
    });
    this.#history.add(timeMs, new Map(reported), nodes, shards);
    const service = serviceHealthOf(summary, {
      hasQuorum: this.#layout.sections.some(({ roster }) => roster.quorum !== undefined),
      needsEveryNode: this.#options.needsEveryNode,
      shards,
      shardsBefore: this.#shardsBefore,
    });
    this.#before = statesIn(answers);
    this.#shardsBefore = shards;
    return {
      cluster,
      system,
      timeMs,
      ...summary,
      ...service,
      ...(shards && { shards: this.#options.userData ? shards : withoutKeys(shards) }),
      events: this.#history.events,
    };
  }

  async close(): Promise<void> {
    await Promise.all([this.#socket.close(), this.#options.shards?.close()]);
  }

  #canAsk(address: EndPoint): boolean {
    return this.#config.keys?.members.has(address) ?? true;
  }

  /** Asks the known nodes, and then the members that their answers reveal. */
  async #ask(timeoutMs: number): Promise<Answers> {
    // The cluster may have been bootstrapped again, with a lower configuration number, while no node answered.
    const known = this.#before.size === 0 ? layoutOf(this.#config.nodes) : this.#layout;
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
