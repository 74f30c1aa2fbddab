/** Polls a cluster in one loop, so that its cost does not depend on how many pages are open. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterMonitor } from '../../tools/status/cluster-monitor.js';
import type { ClusterView } from '../../tools/status/cluster-view.js';
import type { ClusterPanel, Percentiles, Sample } from './model.js';
import { PauseWatch } from './pause-watch.js';

/** A monitor, or the proxy of one in another process. */
type Polled = Pick<ClusterMonitor, 'poll' | 'close'>;

const periodMs = 1_000;

/** A busy node can take more than a period to answer, and must not be shown as down then. */
const timeoutMs = 1_500;

const keptMs = 5 * 60_000;

const slowest = ({ nodes }: ClusterView, kind: 'command' | 'step'): Percentiles | undefined => {
  const all = nodes.flatMap(({ latency }) => latency?.[kind] ?? []);
  if (all.length === 0) return undefined;
  return { p50Ms: Math.max(...all.map(({ p50Ms }) => p50Ms)), p99Ms: Math.max(...all.map(({ p99Ms }) => p99Ms)) };
};

/** The latest view of a cluster, and the samples before it. */
export class Feed {
  readonly #monitor: Polled;
  readonly #requestLatency: (() => Percentiles | undefined) | undefined;
  #samples: Sample[] = [];
  readonly #stop = new AbortController();
  readonly #pauses = new PauseWatch();
  readonly #loop: Promise<void>;
  #view: ClusterView;
  /** Why the last poll failed, if it did. */
  problem: string | undefined;

  private constructor(monitor: Polled, view: ClusterView, requestLatency?: () => Percentiles | undefined) {
    this.#monitor = monitor;
    this.#view = view;
    this.#requestLatency = requestLatency;
    this.#loop = this.#run();
  }

  /** Takes over `monitor`. `requestLatency` reports the clients' latency since its last call, if they measure it. */
  static async start(monitor: Polled, requestLatency?: () => Percentiles | undefined): Promise<Feed> {
    return new Feed(monitor, await monitor.poll(timeoutMs), requestLatency);
  }

  get panel(): ClusterPanel {
    return { view: this.#view, ageMs: Math.max(0, Date.now() - this.#view.timeMs), samples: this.#samples };
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
    this.#pauses.close();
    await this.#monitor.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    for (let tookMs = 0; await sleep(Math.max(0, periodMs - tookMs), true, { signal }).catch(() => false);) {
      const startMs = performance.now();
      try {
        const followsPause = this.#pauses.take();
        const view = await this.#monitor.poll(timeoutMs);
        // A poll that was suspended halfway has old answers under a new time.
        if (this.#pauses.take()) this.#add(await this.#monitor.poll(timeoutMs), true);
        else this.#add(view, followsPause);
        this.problem = undefined;
      } catch (error) {
        this.problem = `The cluster cannot be polled: ${error instanceof Error ? error.message : String(error)}.`;
      }
      tookMs = performance.now() - startMs;
    }
  }

  #add(view: ClusterView, isAfterGap: boolean): void {
    const { timeMs } = view;
    const sample: Sample = {
      timeMs,
      requestsPerSecond: view.requestsPerSecond,
      request: this.#requestLatency?.() ?? slowest(view, 'command'),
      step: slowest(view, 'step'),
    };
    this.#view = view;
    // An empty sample breaks the chart's line, which would otherwise claim traffic at times that nobody measured.
    this.#samples = [...this.#samples.filter((old) => timeMs - old.timeMs < keptMs), isAfterGap ? { timeMs } : sample];
  }
}
