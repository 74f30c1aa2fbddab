/**
 * Runs a real cluster under load with the same host bug in every node. The protocol must take over from the host code
 * without any wrong reply to a client (src/checks/plants/README.md, "In every node at once").
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { HistoryVerdict } from '../../../checks/linearizability/index.js';
import type { Plant } from '../../../checks/plants/plant.js';
import { loadCluster } from '../../../cluster/registry/cluster-config.js';
import { configuredName, systemNamed } from '../../../cluster/registry/systems.js';
import { contextOf, toolsOf } from '../../../cluster/registry/tool-context.js';
import type { RunningService, ServiceTool } from '../../../define/tools/service.js';
import { UsageError } from '../../../platform/outcome.js';
import type { History } from '../../../tools/history.js';
import type { NodeProcess } from '../../../tools/processes/node-process.js';
import { ProcessCluster } from '../../../tools/processes/process-cluster.js';

/** The result for one plant. */
export interface EverywhereRow {
  readonly system: string;
  readonly id: string;
  readonly title: string;
  readonly nodes: number;
  /** The number of nodes on which the protocol took over. */
  readonly understudies: number;
  /** The number of requests answered before the first takeover, and before the last. */
  readonly firstAfter: number | undefined;
  readonly lastAfter: number | undefined;
  readonly answered: number;
  readonly history: HistoryVerdict['answer'];
  /** The number of acknowledged writes that could not be read back. */
  readonly lost: number;
  /** Why the cluster stopped serving, if it did. */
  readonly stopped: string | undefined;
  readonly seconds: number;
}

/** A run fails if it exceeds its load time by this much. Its remaining work ends when this process exits. */
const graceMs = 200_000;

/** The duration of the load, in seconds. */
export interface LoadTime {
  readonly seconds: number;
  /** Extra time while the bug has not been triggered. Some bugs need several faults to coincide. */
  readonly patience: number;
}

const pauseMs = 300;
const betweenPausesMs = 500;

const badNetwork = new URL('./bad-network.js', import.meta.url).href;

/** Pauses the nodes in turn, to force view changes and catch-up. */
const pauseInTurn = async (nodes: readonly NodeProcess[], goesOn: () => boolean): Promise<void> => {
  for (let i = 0; goesOn(); i++) {
    const node = nodes[i % nodes.length] as NodeProcess;
    await sleep(betweenPausesMs);
    node.pause();
    await sleep(pauseMs);
    node.resume();
  }
};

const disturb = async (service: RunningService, goesOn: () => boolean): Promise<void> => {
  while (service.disturb !== undefined && goesOn()) await service.disturb();
};

/** When each understudy took over, in milliseconds since 1970. */
const takeovers = (nodes: readonly NodeProcess[]): readonly number[] =>
  nodes.flatMap((node) => {
    const taken = node.log().find(({ event, keepsServing }) => event === 'violation' && keepsServing === true);
    return taken === undefined ? [] : [Date.parse(taken.time)];
  });

const answersBefore = (history: History, timeMs: number): number =>
  history.recorded().filter(({ outcome, returned = 0 }) => {
    return outcome === 'ok' && performance.timeOrigin + returned / 1e6 < timeMs;
  }).length;

const whatStopped = (nodes: readonly NodeProcess[]): string | undefined => {
  const gone = nodes.filter((node) => node.gone);
  const words = gone.map((node) => {
    const why = node.log().findLast(({ message }) => message)?.message ?? node.logTail();
    return `${node.id} exited with ${node.exit?.signal ?? node.exit?.code}: ${why}`;
  });
  return words.length === 0 ? undefined : words.join('; ');
};

const nothingFound = { understudies: 0, firstAfter: undefined, lastAfter: undefined, answered: 0, lost: 0 };

const underLoad = async (cluster: ProcessCluster, served: ServiceTool, time: LoadTime) => {
  const { nodes } = cluster;
  const service = await served.start(contextOf(await loadCluster(cluster.configFile)));
  const begunMs = performance.now();
  const goesOn = (): boolean => {
    const leftMs = begunMs + time.seconds * 1000 - performance.now();
    const isAwaited = leftMs + time.patience * 1000 > 0 && takeovers(nodes).length === 0;
    return (leftMs > 0 || isAwaited) && !nodes.some((node) => node.gone);
  };
  await Promise.all([pauseInTurn(nodes, goesOn), disturb(service, goesOn)]);
  await service.stop();
  // A node that exited cannot serve the read-back, so report the reason from its log.
  const stopped = whatStopped(nodes);
  if (stopped !== undefined) return { ...nothingFound, history: 'unknown' as const, stopped };
  const lost = await service.lost();
  const times = takeovers(nodes);
  const { history } = service;
  const after = (timeMs: number): number | undefined =>
    times.length === 0 ? undefined : answersBefore(history, timeMs);
  return {
    understudies: times.length,
    ...{ firstAfter: after(Math.min(...times)), lastAfter: after(Math.max(...times)) },
    ...{ answered: answersBefore(history, Infinity), history: service.judge(), lost },
    stopped: whatStopped(nodes),
  };
};

const inTime = <A>(work: Promise<A>, limitMs: number): Promise<A> => {
  const late = sleep(limitMs, undefined, { ref: false }).then(() => {
    throw new Error(`no result within ${limitMs} ms`);
  });
  return Promise.race([work, late]);
};

/** Runs a cluster with the plant in every node for the given time, and then stops it. */
export const plantEverywhere = async (system: string, plant: Plant, time: LoadTime): Promise<EverywhereRow> => {
  const begun = performance.now();
  const { service: served } = await toolsOf(await systemNamed(system));
  if (served === undefined)
    throw new UsageError(`--everywhere needs clients, and ${system} has none: add "service" to its tools.`);
  const { id, title, hunt } = plant;
  // Some bugs need a particular cluster size.
  const nodes = hunt.nodes ?? served.nodes;
  const { start: _, ...described } = served;
  let cluster: ProcessCluster | undefined;
  const work = async () => {
    cluster = await ProcessCluster.start({
      ...described,
      nodes,
      name: `planted-${id}`,
      system: configuredName(system),
      check: 'inline',
      plant: `${system}/${id}`,
      execArgv: ['--import', badNetwork],
    });
    return underLoad(cluster, served, time);
  };
  const found = await inTime(work(), (time.seconds + time.patience) * 1000 + graceMs).catch((error: unknown) => {
    const why = error instanceof Error ? error.message : String(error);
    return { ...nothingFound, history: 'unknown' as const, stopped: whatStopped(cluster?.nodes ?? []) ?? why };
  });
  await cluster?.stop();
  return { system, id, title, nodes, ...found, seconds: Math.round((performance.now() - begun) / 100) / 10 };
};
