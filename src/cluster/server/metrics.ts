/** A node's Prometheus metrics, read from its current state at each scrape. */

import { readdirSync } from 'node:fs';
import { Counter, Gauge, type Metric, Registry } from 'prom-client';
import { isSystemError, systemDisk } from '../../host/disk.js';
import { type Durations, durationBounds } from '../../host/durations.js';
import { divergedSetsIn } from '../../node/storage/diverged-sets.js';
import { isMarkedDiverged } from '../../node/storage/divergence.js';
import { setAsideAmong } from '../../node/storage/set-aside.js';
import type { NodeStats, ObservedNode } from '../../operations/real-node/serve.js';
import { residentBytes } from '../../platform/memory.js';
import type { GatewayCounts } from '../../redis/server.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { NodeObserver } from '../../tools/status/node-observer.js';
import { progressOf } from '../../tools/status/transfer-watch.js';
import { certificateEnds, expiredCertificate } from './certificate-ends.js';
import { droppedOutputLines } from './process-log.js';
import type { SignalCounts } from './signal-counts.js';

/** The sources of a node's metrics. */
export interface Measured {
  readonly about: Readonly<Record<'version' | 'cluster' | 'system' | 'node', string>> & { readonly group?: string };
  readonly me: EndPoint;
  readonly observer: NodeObserver;
  readonly gateway: GatewayCounts | undefined;
  readonly servesCalls: boolean;
  /** Absent for an in-memory node. */
  readonly dataDir: string | undefined;
}

const prefix = 'ironkeel_';

type Labels = Readonly<Record<string, string>>;

/** Converts `Durations` to the samples of a Prometheus histogram, whose buckets are cumulative. */
const samplesOf = (name: string, labels: Labels, { counts, sumMs }: Durations) => {
  let count = 0;
  const buckets = Array.from(counts, (of, i) => {
    count += of;
    return { labels: { ...labels, le: durationBounds[i] ?? '+Inf' }, value: count, metricName: `${name}_bucket` };
  });
  return [
    ...buckets,
    { labels, value: sumMs / 1000, metricName: `${name}_sum` },
    { labels, value: count, metricName: `${name}_count` },
  ];
};

const durationMetric = (name: string, help: string, series: readonly (readonly [Labels, Durations])[]): Metric => {
  const values = series.flatMap(([labels, durations]) => samplesOf(name, labels, durations));
  const told = { name, help, type: 'histogram', aggregator: 'sum', values };
  // The registry needs only these two members. The library's `Histogram` cannot take precomputed counts.
  return { name, get: async () => told } as unknown as Metric;
};

/** The metrics of one scrape. */
class Figures {
  readonly registry = new Registry();

  /** Adds a counter if `name` ends in `_total`, and otherwise a gauge. */
  add(name: string, help: string, value: number, labels: Readonly<Record<string, string>> = {}): void {
    const known = this.registry.getSingleMetric(prefix + name);
    const described = { name: prefix + name, help, labelNames: Object.keys(labels), registers: [this.registry] };
    if (name.endsWith('_total')) {
      const counter = known instanceof Counter ? known : new Counter(described);
      counter.inc(labels, value);
    } else {
      const gauge = known instanceof Gauge ? known : new Gauge(described);
      gauge.set(labels, value);
    }
  }

  durations(name: string, help: string, durations: Durations): void {
    this.labeledDurations(name, help, [[{}, durations]]);
  }

  labeledDurations(name: string, help: string, series: readonly (readonly [Labels, Durations])[]): void {
    if (series.length > 0) this.registry.registerMetric(durationMetric(prefix + name, help, series));
  }
}

const addProcess = (figures: Figures, stats: NodeStats | undefined): void => {
  const { user, system } = process.cpuUsage();
  figures.add('process_cpu_seconds_total', 'CPU time of the process', (user + system) / 1e6);
  figures.add('process_resident_bytes', 'Resident memory of the process', residentBytes());
  figures.add('process_uptime_seconds', 'Time since the process started', process.uptime());
  figures.add('log_dropped_lines_total', 'Lines of stderr and stdout that could not be written', droppedOutputLines());
  if (stats === undefined) return;
  figures.add('steps_total', 'Steps that the node has taken', stats.steps);
  figures.add('steps_checked_total', 'Steps that were checked against the protocol', stats.stepsChecked);
  figures.add('violations_total', 'Steps that were refused because of a violation', stats.violations);
  const dropped =
    'Datagrams, chunks and messages that were dropped, by reason. Birth: another cluster ID; Life: another incarnation ID; Configuration: another protocol version; Unsealed: not encrypted';
  for (const [name, value] of Object.entries(stats.network)) {
    const reason = /^dropped(?<reason>.*)$/.exec(name)?.groups?.reason;
    if (reason === undefined) figures.add('network_total', 'Transport counters, by name', value, { what: name });
    else figures.add('dropped_total', dropped, value, { reason });
  }
};

const addObserved = (figures: Figures, { observer, me }: Measured, observed: ObservedNode | undefined): void => {
  if (observed === undefined) return;
  const { health, peers, isUnderstudy } = observed;
  figures.add(
    'understudy',
    'Whether the protocol has taken over from faulty host code on this node',
    Number(isUnderstudy),
  );
  for (const { address, answers, isUnderstudy: is } of peers) {
    const peer = observer.nameOf(address);
    figures.add('peer_up', 'Whether the peer is reachable', Number(answers), { peer });
    figures.add(
      'peer_understudy',
      'Whether the protocol has taken over from faulty host code on the peer',
      Number(is),
      { peer },
    );
  }
  if (health === undefined) return;
  const { leader, behind = 0, owed, sessionsMissed } = health;
  if (leader !== undefined)
    figures.add('leader', 'Whether the node is the leader of its current view', Number(leader.address === me));
  figures.add('behind_batches', 'Batches that the node is behind while it catches up', behind);
  figures.add('requests_owed', 'Requests that were accepted and not yet answered', owed);
  if (health.requests !== undefined)
    figures.add('requests_total', 'Client requests that the node has executed', health.requests);
  const { usedBytes, limitBytes } = observed.quota ?? {};
  if (usedBytes !== undefined && limitBytes !== undefined) {
    figures.add('store_used_bytes', 'Size of the stored keys, as the memory quota counts it', usedBytes);
    figures.add('store_quota_bytes', 'Size above which the store refuses writes that would grow it', limitBytes);
  }
  const [slowest] = health.transfers?.toSorted((a, b) => a.doneBytes - b.doneBytes) ?? [];
  if (slowest !== undefined) {
    const { doneBytes, totalBytes } = progressOf(slowest, usedBytes);
    figures.add(
      'transfer_done_bytes',
      'Acknowledged bytes of the least advanced state that the node is sending',
      doneBytes,
    );
    if (totalBytes !== undefined)
      figures.add('transfer_size_bytes', 'Upper estimate of the size of that state', totalBytes);
  }
  if (sessionsMissed !== undefined)
    figures.add('sessions_missed_total', 'Requests whose session had been evicted', sessionsMissed);
  for (const [name, [value, meaning]] of Object.entries(health.figures)) figures.add(name, meaning, value);
};

const addMonitor = (figures: Figures, monitor: ObservedNode['monitor']): void => {
  if (monitor === undefined) return;
  const { mode, since, adopted, refusals } = monitor;
  const help = 'Whether the monitor checks each step against the proved TLA+ module';
  figures.add('monitor_active', help, Number(since !== undefined), { mode });
  figures.add('monitor_refusals_total', 'Steps that the monitor refused', refusals);
  if (since === undefined) return;
  const labels = { start: String(since.start), adopted: adopted ?? 'no' };
  figures.add(
    'monitor_since_step',
    'First step that the monitor checked, in which process start, and why it took the state at that step on trust',
    since.step,
    labels,
  );
};

const addResults = (figures: Figures, { observer }: Measured, status: ObservedNode['confirmation']): void => {
  if (status === undefined) return;
  figures.add('results_confirmed', "Whether the service's replies wait for a majority's results", Number(status.isOn));
  figures.add('results_held_bytes', 'Memory of the replies that wait for a majority', status.heldBytes);
  figures.add('results_held_seconds', 'How long the oldest of those replies has waited', status.heldMs / 1000);
  const help = 'First batch whose results may differ from those of a member, while no majority agrees; otherwise 0';
  if (!status.isDisputed) figures.add('results_differ_batch', help, 0);
  else
    for (const { peer, batch, request = '' } of status.differences)
      figures.add('results_differ_batch', help, Math.max(1, batch), { peer: observer.nameOf(peer), request });
};

const addIdempotencyKeys = (figures: Figures, service: ObservedNode['service']): void => {
  if (service?.idempotencyKeys === undefined) return;
  const { count, bytes, bytesMax } = service.idempotencyKeys;
  figures.add('idempotency_keys', 'Idempotency keys that the service keeps', count);
  figures.add('idempotency_keys_bytes', 'What those keys and their replies count toward the memory quota', bytes);
  if (bytesMax !== undefined)
    figures.add('idempotency_keys_quota_bytes', 'Their share of the quota, at which new keys are refused', bytesMax);
};

const addConsumers = (figures: Figures, service: ObservedNode['service']): void => {
  for (const { name: consumer, lag, lagBytes, lagMs } of service?.consumers ?? []) {
    figures.add('consumer_lag_events', "A service's events that a consumer has not passed", lag, { consumer });
    figures.add('consumer_lag_bytes', 'What those events count toward the memory quota', lagBytes, { consumer });
    figures.add('consumer_lag_seconds', 'Age of the oldest of those events', lagMs / 1000, { consumer });
  }
};

const addStorage = (figures: Figures, { observer, dataDir }: Measured, pendingMs = 0): void => {
  if (dataDir === undefined) return;
  figures.add('sync_pending_seconds', 'Age of the write-ahead log sync in flight, or 0', pendingMs / 1000);
  const rejoins = observer.eventCounts.get('storageSetAside') ?? 0;
  figures.add('storage_rejoins_total', 'Times that the node replaced damaged or rolled-back storage', rejoins);
  const bytes = observer.storageBytes();
  if (bytes !== undefined) figures.add('storage_bytes', 'Size of the files in the data directory', bytes);
  try {
    const { length } = setAsideAmong(readdirSync(dataDir));
    const diverged = divergedSetsIn(systemDisk, dataDir).length;
    figures.add('storage_set_aside', 'Sets of damaged or rolled-back files in the data directory', length - diverged);
    const help = "Sets of files in the data directory whose state differed from the other replicas'";
    figures.add('storage_diverged', help, diverged + Number(isMarkedDiverged(systemDisk, dataDir)));
  } catch (error) {
    // The directory does not exist yet, or the node is about to report what is wrong with it.
    if (!isSystemError(error)) throw error;
  }
};

const addVersions = (figures: Figures, { observer }: Measured, observed: ObservedNode | undefined): void => {
  if (observed?.versions === undefined) return;
  const { supported, stored, agreed, active, waitingFor } = observed.versions;
  const help =
    'Protocol version of the build (supported), the data directory (stored), the members (agreed), and in use (active)';
  for (const [kind, version] of Object.entries({ supported, stored, agreed, active }))
    if (version !== undefined) figures.add('protocol_version', help, version, { kind });
  for (const member of waitingFor)
    figures.add('protocol_version_waiting', 'A member that holds back the next protocol version', 1, {
      peer: observer.nameOf(member),
    });
};

const addSignals = (figures: Figures, { about, dataDir }: Measured, signals: SignalCounts, stats?: NodeStats): void => {
  for (const { port, role, serial, atMs } of certificateEnds()) {
    const labels = { port: port.toLowerCase(), role, serial };
    figures.add('certificate_expiry_timestamp_seconds', 'When a certificate in use expires', atMs / 1000, labels);
  }
  if (dataDir !== undefined) {
    const help = 'When a complete backup last included this node; 0 if none has since it started';
    figures.add('backup_timestamp_seconds', help, signals.backupAtMs / 1000, { cluster: about.cluster });
  }
  const refused = { ...signals.refusedLogins, key: stats?.network.droppedKey ?? 0 };
  for (const [credential, count] of Object.entries(refused))
    figures.add('logins_refused_total', 'Passwords, tokens, keys and certificates that were refused', count, {
      credential,
    });
  const requests = [...signals.requests];
  for (const [request, { outcomes }] of requests)
    for (const [outcome, count] of Object.entries(outcomes))
      figures.add('service_requests_total', "A service's requests that the node executed", count, { request, outcome });
  const durations = requests.map(([request, counts]) => [{ request }, counts.durations] as const);
  figures.labeledDurations(
    'service_request_seconds',
    "Time that the node took to execute a service's request",
    durations,
  );
};

/** A node's metrics in the Prometheus text format, with the content type. */
export const metricsOf = async (measured: Measured, signals: SignalCounts) => {
  const { about, observer, gateway } = measured;
  const { node, times } = observer;
  const observed = node?.observed();
  const isReady = (observer.unreadyForClients() ?? expiredCertificate()) === undefined;
  const figures = new Figures();
  figures.add('info', 'Release, cluster, system, ID and group of this node', 1, about);
  figures.add('ready', 'Whether the node has joined its cluster and can serve requests', Number(isReady));
  addProcess(figures, node?.stats());
  addObserved(figures, measured, observed);
  addVersions(figures, measured, observed);
  addSignals(figures, measured, signals, node?.stats());
  addMonitor(figures, observed?.monitor);
  addResults(figures, measured, observed?.confirmation);
  addConsumers(figures, observed?.service);
  addIdempotencyKeys(figures, observed?.service);
  addStorage(figures, measured, observed?.syncs?.pendingMs);
  for (const [event, count] of observer.eventCounts)
    figures.add('events_total', 'Log events by name, whatever the log level', count, { event });
  figures.durations('step_seconds', 'Duration of a host step', times.step);
  figures.durations('judge_seconds', 'Duration of the refinement check of a step', times.judge);
  figures.durations('sync_seconds', 'Duration of a synchronous disk write', times.sync);
  if (gateway !== undefined) {
    figures.add('gateway_connections', 'Open Redis client connections', gateway.connected);
    figures.add('gateway_connections_total', 'Redis client connections accepted', gateway.connections);
    figures.add('gateway_connections_max', 'Limit on open Redis connections', gateway.connectionsMax);
    figures.add('gateway_connections_rejected_total', 'Redis connections rejected at the limit', gateway.rejected);
    figures.add('gateway_commands_total', 'Redis commands received', gateway.commands);
    figures.add('gateway_held_bytes', 'Memory held by Redis client connections', gateway.heldBytes);
  }
  if (gateway !== undefined || measured.servesCalls)
    figures.durations(
      'command_seconds',
      'Time from a Redis command, or an etcd or HTTP call, to its reply',
      times.command,
    );
  return { text: await figures.registry.metrics(), contentType: figures.registry.contentType };
};
