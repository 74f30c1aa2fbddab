/** A node's memory budget, and its parts (docs/nodes.md). */

import { getHeapStatistics } from 'node:v8';
import { oldSpaceBytes, processOptions } from '../../platform/heap.js';
import { containerBytes, machineBytes, residentBytes } from '../../platform/memory.js';
import type { ParameterTable } from '../../spec/constants.js';
import { queueParameters } from '../../spec/queue-parameters.js';

const mebibyte = 2 ** 20;

/** The node's code, sessions and recent log. */
const reservedBytes = 48 * mebibyte;

/**
 * The host and the judge each have a copy of the data, and a state transfer builds two more. The fifth share is for
 * the old entries that a checkpoint keeps alive, and for the garbage collector.
 */
const shares = 5;

/**
 * Host and judge share a built-in store. Its second copy is an incoming state, or the old versions in a snapshot. Both
 * copies, their TTLs above the quota and the rest of the node must stay below 80% of the heap. Above that, V8 aborts
 * after a few collections that free little.
 */
const sharedHeapShare = 5 / 16;

/** What a small heap needs beside those two copies. */
const sharedReservedBytes = 112 * mebibyte;

/** The limits under which a process runs. */
export interface ProcessLimits {
  readonly heapLimitBytes: number;
  readonly nodeOptions: string;
  /** The limit of its cgroup, or `Infinity`. */
  readonly containerBytes: number;
}

/** A node's memory limits, in bytes. */
export interface MemoryBudget {
  /** The resident memory that the node aims to stay below. */
  readonly residentBytes: number;
  /** The default of `--max-memory`. */
  readonly storeBytes: number;
  /** The same for a store that host and judge share. */
  readonly sharedStoreBytes: number;
  /** The total for all connections of a gateway. */
  readonly clientBytes: number;
  /** Each queue between the socket and the log: the inbox, held requests and reads, and undecided batches. */
  readonly queueBytes: number;
  /** Large messages to UDP clients, and again those from them. */
  readonly transferBytes: number;
  readonly slabBytes: number;
  /** What a monitor remembers of the executed batches that its replica retains. */
  readonly monitorBytes: number;
  /** The number of a gateway's connections that need no spare memory. */
  readonly connections: number;
}

const processLimits = (): ProcessLimits => ({
  heapLimitBytes: getHeapStatistics().heap_size_limit,
  nodeOptions: processOptions(),
  containerBytes: containerBytes(),
});

/** Returns a function that measures how far this process can still grow within `machineBytes`. */
export const spareMeter = (): (() => number) => {
  const limitBytes = machineBytes();
  return () => Math.max(0, limitBytes - residentBytes());
};

/** Divides the memory of this process, or of one with the given limits. */
export const memoryBudget = (limits: ProcessLimits = processLimits()): MemoryBudget => {
  const heapBytes = oldSpaceBytes(limits.heapLimitBytes, limits.nodeOptions);
  // As in Node's own default, half of a container is left for code, buffers and garbage.
  const bytes = Math.min(heapBytes, limits.containerBytes / 2);
  const part = (divisor: number, mebibytesMin: number, mebibytesMax = Infinity): number =>
    mebibyte * Math.min(mebibytesMax, Math.max(mebibytesMin, Math.floor(bytes / divisor / mebibyte)));
  const storeBytes = Math.max(mebibyte, Math.floor((bytes - reservedBytes) / shares));
  // An operator may give the heap more than half of a container that is larger than 512 MiB.
  const heapBytesMax = Math.min(0.75 * limits.containerBytes - 128 * mebibyte, 0.625 * limits.containerBytes);
  const usableBytes = Math.max(bytes, Math.min(heapBytes, heapBytesMax));
  const copyBytes = Math.min(sharedHeapShare * usableBytes, (usableBytes - sharedReservedBytes) / 2);
  return {
    residentBytes: 2 * bytes,
    storeBytes,
    sharedStoreBytes: Math.max(storeBytes, mebibyte * Math.round(copyBytes / mebibyte)),
    clientBytes: part(5, 24, 512),
    queueBytes: part(32, 4, 64),
    transferBytes: part(16, 16),
    slabBytes: part(8, 4),
    monitorBytes: part(32, 4),
    connections: Math.floor(bytes / (64 * 1024)),
  };
};

/** The default of `--max-memory` in a cluster with this `application`. */
export const defaultStoreBytes = (application: string | undefined): number =>
  memoryBudget()[application === 'kv' || application === 'etcd' ? 'sharedStoreBytes' : 'storeBytes'];

/** Lower defaults for the queues of a replication engine with these parameters, if the budget requires any. */
export const queueDefaults = (table: ParameterTable, { queueBytes }: MemoryBudget): Record<string, number> => {
  const lowered: Record<string, number> = {};
  // Another system may use one of the names for something else.
  if (!('requestsHeldMax' in table)) return lowered;
  for (const [name, [value, min, , , whose]] of Object.entries(table))
    if (queueParameters.includes(name) && whose === 'own' && value > queueBytes)
      lowered[name] = Math.max(min, queueBytes);
  return lowered;
};

/** A monitor's row for one retained batch, its cached digest, and the row's share of a checkpoint in progress. */
export const monitorBytesPerBatch = 384;

/**
 * A lower default for the batches that a monitored replica retains, if the budget requires one. The retained log pays
 * for the monitor, because a lower quota would refuse writes that an upgraded store has accepted so far.
 */
export const monitorDefaults = (table: ParameterTable, { monitorBytes }: MemoryBudget): Record<string, number> => {
  const retainOpsMax = Math.floor(monitorBytes / monitorBytesPerBatch);
  const [usual = 0, , , , whose] = table.retainOpsMax ?? [];
  // Only a Paxos engine's monitor has such rows. Raft's keeps one number for each entry.
  return 'voteBytesMax' in table && whose === 'own' && usual > retainOpsMax ? { retainOpsMax } : {};
};

/**
 * The limit on the large messages that wait for one peer. An engine that sends all of its votes to each new leader
 * fills these queues during repeated view changes. Other systems keep `usualBytes`, which their flow control assumes.
 */
export const peerQueueBytes = (table: ParameterTable, { transferBytes }: MemoryBudget, usualBytes: number): number =>
  'voteBytesMax' in table ? Math.min(usualBytes, transferBytes) : usualBytes;
