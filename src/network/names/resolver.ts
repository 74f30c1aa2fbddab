/**
 * Resolves host names with the system's resolver, so that the hosts file and search domains apply. Each lookup blocks a
 * thread of libuv's small pool, so lookups wait in one queue per process.
 */
import { canonicalIpv6, isLoopback, joinAddress, namelessProblem } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { LookupProcess } from './lookup-process.js';

/** The IP addresses of a host name. Rejects with an error that has a `code`, as `dns.lookup` does. */
export type Resolver = (host: string, signal?: AbortSignal) => Promise<readonly string[]>;

/** A name whose last lookup took longer counts as slow. */
const slowMs = 1000;
const slowNamesMax = 1024;

interface Job {
  readonly host: string;
  readonly callers: { readonly signal: AbortSignal | undefined; settle(result: Promise<readonly string[]>): void }[];
  state: 'queued' | 'running' | 'runningSlow';
}

/**
 * Runs at most `threads` lookups at once, and one per name. Names known to be slow share one thread, so that a dead
 * DNS zone does not delay the other names. A queued lookup is dropped once all its callers have aborted.
 */
export const limitedResolver = (resolve: Resolver, threads: number, nowMs: () => number): Resolver => {
  const jobs = new Map<string, Job>();
  const slow = new Set<string>();
  const run = async (job: Job): Promise<void> => {
    job.state = slow.has(job.host) ? 'runningSlow' : 'running';
    const startMs = nowMs();
    const result = resolve(job.host);
    await Promise.allSettled([result]);
    if (slow.size >= slowNamesMax) slow.clear();
    if (nowMs() - startMs > slowMs) slow.add(job.host);
    else slow.delete(job.host);
    jobs.delete(job.host);
    for (const caller of job.callers) caller.settle(result);
    startNext();
  };
  const startNext = (): void => {
    for (const job of jobs.values()) {
      if (job.state !== 'queued') continue;
      const running = [...jobs.values()].filter(({ state }) => state !== 'queued');
      if (job.callers.every(({ signal }) => signal?.aborted)) {
        jobs.delete(job.host);
        for (const caller of job.callers) caller.settle(Promise.reject(caller.signal?.reason));
      } else if (running.length < threads && !(slow.has(job.host) && running.some((j) => j.state === 'runningSlow'))) {
        void run(job);
      }
    }
  };
  return (host, signal) =>
    new Promise((settle) => {
      const job = jobs.get(host) ?? { host, callers: [], state: 'queued' };
      job.callers.push({ signal, settle });
      jobs.set(host, job);
      startNext();
    });
};

/** Two threads, or one if that would be more than half of a pool of `poolSize` (libuv's default is 4). */
export const lookupThreads = (poolSize: string | undefined): number => (Number(poolSize ?? 4) >= 4 ? 2 : 1);

const lookups = new LookupProcess();

const queuedLookup = limitedResolver(
  (host) => lookups.lookUp(host),
  lookupThreads(process.env.UV_THREADPOOL_SIZE),
  () => performance.now(),
);

/** The resolver of this process. A lookup keeps the process alive until it ends, or until its signal aborts. */
const systemResolver: Resolver = (host, signal) => {
  const keepAlive = setInterval(() => signal?.aborted && clearInterval(keepAlive), 100);
  return queuedLookup(host, signal).finally(() => clearInterval(keepAlive));
};

/** The `code` of a system error, or else its text. */
export const errorCode = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : String(error);

/**
 * The usable addresses of `host`, at least one. They are sorted, IPv4 first, so that a node and its peers prefer the
 * same one whatever order their resolvers use. `Left`: why there is none, as a sentence without a full stop.
 */
export const addressesOf = async (
  host: string,
  resolve: Resolver = systemResolver,
  signal?: AbortSignal,
): Promise<E.Either<string, readonly string[]>> => {
  let found: readonly string[];
  try {
    found = await resolve(host, signal);
  } catch (error) {
    return E.left(`the host name ${host} does not resolve (${errorCode(error)})`);
  }
  const usable = [...new Set(found.map((address) => canonicalIpv6(address) ?? address))]
    .filter((address) => namelessProblem(joinAddress(address, 1), 'node') === undefined)
    // A cluster on localhost may run without keys, so that name must never lead off this machine.
    .filter((address) => !isLoopback(host) || isLoopback(address))
    .sort();
  if (usable.length === 0) return E.left(`the host name ${host} resolves to no usable address (${found.join(', ')})`);
  return E.right([...usable.filter((a) => !a.includes(':')), ...usable.filter((a) => a.includes(':'))]);
};
