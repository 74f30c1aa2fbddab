/** Polls a cluster in one loop, so that its cost does not depend on how many pages are open. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClusterMonitor } from '../../system/monitoring/cluster-monitor.js';
import type { ClusterView } from '../../system/monitoring/cluster-view.js';
import type { ClusterPanel, Percentiles, Sample } from './model.js';

const periodMs = 1_000;

/** A busy node can take more than a period to answer, and must not be shown as down then. */
const timeoutMs = 1_500;

/** Five minutes. */
const samplesMax = 300;

const slowest = ({ nodes }: ClusterView, kind: 'command' | 'step'): Percentiles | undefined => {
  const all = nodes.flatMap(({ latency }) => latency?.[kind] ?? []);
  if (all.length === 0) return undefined;
  return { p50Ms: Math.max(...all.map(({ p50Ms }) => p50Ms)), p99Ms: Math.max(...all.map(({ p99Ms }) => p99Ms)) };
};

/** The latest view of a cluster, and the samples before it. */
export class Feed {
  readonly #monitor: ClusterMonitor;
  readonly #requestLatency: (() => Percentiles | undefined) | undefined;
  readonly #samples: Sample[] = [];
  readonly #stop = new AbortController();
  readonly #loop: Promise<void>;
  #view: ClusterView;
  /** Why the last poll failed, if it did. */
  problem: string | undefined;

  private constructor(monitor: ClusterMonitor, view: ClusterView, requestLatency?: () => Percentiles | undefined) {
    this.#monitor = monitor;
    this.#view = view;
    this.#requestLatency = requestLatency;
    this.#loop = this.#run();
  }

  /** Takes over `monitor`. `requestLatency` reports the clients' latency since its last call, if they measure it. */
  static async start(monitor: ClusterMonitor, requestLatency?: () => Percentiles | undefined): Promise<Feed> {
    return new Feed(monitor, await monitor.poll(timeoutMs), requestLatency);
  }

  get panel(): ClusterPanel {
    return { view: this.#view, samples: this.#samples };
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#loop;
    await this.#monitor.close();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stop;
    for (let tookMs = 0; await sleep(Math.max(0, periodMs - tookMs), true, { signal }).catch(() => false); ) {
      const startMs = performance.now();
      try {
        this.#add(await this.#monitor.poll(timeoutMs));
        this.problem = undefined;
      } catch (error) {
        this.problem = `The cluster cannot be polled: ${error instanceof Error ? error.message : String(error)}.`;
      }
      tookMs = performance.now() - startMs;
    }
  }

  #add(view: ClusterView): void {
    this.#view = view;
    this.#samples.push({
      timeMs: view.timeMs,
      requestsPerSecond: view.requestsPerSecond,
      request: this.#requestLatency?.() ?? slowest(view, 'command'),
      step: slowest(view, 'step'),
    });
    if (this.#samples.length > samplesMax) this.#samples.shift();
  }
}
