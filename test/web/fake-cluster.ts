/** A cluster whose nodes are only their reports. The monitor, the verdict and the page are the real ones. */
import { onTestFinished } from 'vitest';
import { dashboardRoutes } from '../../src/cli/dashboard/routes.js';
import { listen, type WebFlags } from '../../src/cli/web-port.js';
import { ReportServer } from '../../src/operations/admin/reports/report-server.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { groupAddress } from '../../src/spec/groups.js';
import { ClusterMonitor, type MonitorOptions } from '../../src/tools/status/cluster-monitor.js';
import type { HostStatus } from '../../systems/ironkv/client/status.js';
import { RangeViews } from '../../systems/ironkv/tools/range-views.js';

export interface FakeNode {
  readonly id: string;
  readonly address: EndPoint;
  readonly group: string | undefined;
  isDown?: boolean;
  /** How far its clock is ahead. */
  skewMs?: number;
  /** Replaces fields of its report. */
  state?: object;
  readonly events: object[];
}

/** A host's map: each entry has a lower bound and a host, and ends where the next begins. */
type HostMap = readonly (readonly [lo: string, host: number])[];

/** The status of IronKV's host number `me`. */
export const hostStatus = (me: number, map: HostMap | undefined, moves: readonly object[] = []): HostStatus => {
  const ranges = map?.map(([lo, host], i) => ({
    lo: Buffer.from(lo),
    hi: map[i + 1] === undefined ? null : Buffer.from(map[i + 1][0]),
    host,
    load: host === me ? { requests: 0, keys: 10, bytes: 100, cuts: [] } : null,
  }));
  return { address: groupAddress(`g${me + 1}`), standing: 'member', answer: ranges && { ranges, moves } };
};

const none = { counts: [], sumMs: 0 };

export class FakeCluster {
  readonly nodes: FakeNode[] = [];
  /** With groups: what each answers when it is asked for its ranges. */
  hosts: readonly HostStatus[] = [];
  /** Called before each request. The request is dropped if it returns `false`. */
  onRequest: () => boolean = () => true;

  /** Adds three nodes. Their addresses are only names: no packet leaves the process. */
  add(group?: string): this {
    for (const _ of [1, 2, 3]) {
      const number = this.nodes.length + 1;
      this.nodes.push({ id: `n${number}`, address: endPoint(`127.0.0.1:${number}`), group, events: [] });
    }
    return this;
  }

  stop(...numbers: readonly number[]): void {
    for (const number of numbers) this.nodes[number - 1].isDown = true;
  }

  /** A monitor whose configuration has the nodes that exist now. */
  monitor(options: Partial<MonitorOptions> = {}, cluster = 'test'): ClusterMonitor {
    const nodes = this.nodes.map(({ id, address, group }) => ({ id, address, ...(group && { group }) }));
    let deliver: (source: EndPoint, bytes: Uint8Array) => void;
    const serverOf = (node: FakeNode): ReportServer => {
      const reply = (_: EndPoint, bytes: Uint8Array) => setImmediate(deliver, node.address, bytes);
      const source = ({ after }) => JSON.stringify(this.#reportOf(node, after));
      return new ReportServer({ sendAside: reply, keyHeardFrom: () => undefined }, () => ({ nodes }), source);
    };
    const servers = new Map<FakeNode, ReportServer>();
    const sendAside = (target: EndPoint, bytes: Uint8Array): void => {
      const node = this.nodes.find(({ address }) => address === target);
      if (this.onRequest() && !node.isDown)
        servers.getOrInsertComputed(node, serverOf).receive(endPoint('127.0.0.1:99'), bytes);
    };
    const onAside = (callback: typeof deliver): void => {
      deliver = callback;
    };
    const views = new RangeViews();
    const shards = nodes[0].group && {
      read: async () => ({ ...views.after([this.hosts], (host) => `g${host + 1}`), groups: this.#groups }),
      close: async () => undefined,
    };
    return new ClusterMonitor(
      { cluster, system: shards ? 'ironkv' : 'raft', nodes },
      { userData: true, shards, ...options },
      { sendAside, onAside, know: () => undefined, close: async () => undefined, obstacle: undefined },
    );
  }

  get #groups(): Record<string, FakeNode[]> {
    return Object.groupBy(this.nodes, ({ group }) => group);
  }

  #reportOf({ group, skewMs = 0, state, events }: FakeNode, after: number): object {
    const peers = this.nodes.filter((node) => node.group === group);
    const health = {
      members: peers.map(({ address }) => address),
      configuration: 1,
      quorum: 2,
      leader: { view: '1', address: peers[0].address },
      ...(group && {
        groups: { members: Object.keys(this.#groups).map(groupAddress), configuration: this.nodes.length },
      }),
    };
    const times = { command: none, step: none, judge: none, sync: none };
    const common = { run: 1, release: '1', uptimeMs: performance.now(), phase: 'serving', cpuMs: 0, memoryBytes: 0 };
    return {
      timeMs: Date.now() + skewMs,
      state: { ...common, clusterId: 7, peers: [], times, health, ...state },
      events: events.map((event, i) => ({ number: i + 1, level: 'info', ...event })).slice(after),
    };
  }
}

/** Serves a dashboard until the test ends, and returns its address. */
export const serveDashboard = async (
  state: Parameters<typeof dashboardRoutes>[1],
  routes = {},
  flags: WebFlags = {},
): Promise<string> => {
  const server = await listen(flags, { isPrivate: false, routes: { ...dashboardRoutes('test', state), ...routes } });
  onTestFinished(() => server.close());
  return server.url;
};
