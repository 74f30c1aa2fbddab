/** A job queue with priorities and visibility timeouts (docs/change-a-service.md). */
import { OrderedMap, PersistentMap, S, type ServiceContext, service } from 'ironkeel';

export interface Job {
  readonly body: string;
  /** 0 is the most urgent. */
  readonly priority: number;
  /** How often the job has been leased. A worker presents it to acknowledge the job. */
  readonly attempt: number;
  /** When the lease ends, in the log's time; null while the job is ready. */
  readonly leasedUntilMs: number | null;
}

export interface Queue {
  readonly nextId: number;
  readonly jobs: PersistentMap<number, Job>;
  /** The IDs of the ready jobs, by priority and then by age. */
  readonly ready: OrderedMap<number>;
}

export const body = S.text(1024);
export const priority = S.optional(S.int(0, 9), 5);
export const leased = S.struct({ id: S.nat, attempt: S.nat, body });
export const page = S.list(S.struct({ id: S.nat, body }), 100);

const makeReady = <Q extends Queue>(queue: Q, id: number, job: Job): Q => ({
  ...queue,
  jobs: queue.jobs.set(id, { ...job, leasedUntilMs: null }),
  ready: queue.ready.set(`${job.priority} ${String(id).padStart(16, '0')}`, id),
});

export const push = <Q extends Queue>(queue: Q, { body, priority }: Pick<Job, 'body' | 'priority'>): [Q, number] => {
  const id = queue.nextId;
  return [makeReady({ ...queue, nextId: id + 1 }, id, { body, priority, attempt: 0, leasedUntilMs: null }), id];
};

/** Returns the first of their consecutive IDs. */
export const pushAll = <Q extends Queue>(queue: Q, { bodies }: { bodies: readonly string[] }): [Q, number] => [
  bodies.reduce((next, body) => push(next, { body, priority: 5 })[0], queue),
  queue.nextId,
];

export const take = <Q extends Queue>(
  queue: Q,
  { visibleMs }: { visibleMs: number },
  { nowMs, schedule }: ServiceContext,
): [Q, { id: number; attempt: number; body: string } | null] => {
  const [first] = queue.ready;
  if (first === undefined) return [queue, null];
  const [position, id] = first;
  const old = queue.jobs.get(id) as Job;
  const job = { ...old, attempt: old.attempt + 1, leasedUntilMs: nowMs + visibleMs };
  schedule(`lease ${id}`, visibleMs, { tag: 'release', id });
  const next = { ...queue, jobs: queue.jobs.set(id, job), ready: queue.ready.delete(position) };
  return [next, { id, attempt: job.attempt, body: job.body }];
};

export const ack = <Q extends Queue>(
  queue: Q,
  { id, attempt }: { id: number; attempt: number },
  { cancel }: ServiceContext,
): [Q, boolean] => {
  const job = queue.jobs.get(id);
  if (job?.attempt !== attempt || job.leasedUntilMs === null) return [queue, false];
  cancel(`lease ${id}`);
  return [{ ...queue, jobs: queue.jobs.delete(id) }, true];
};

/** Clients can send a timer's request too, so `release` checks the time itself. */
export const overdueJob = ({ jobs }: Queue, id: number, nowMs: number): Job | undefined => {
  const job = jobs.get(id);
  return nowMs > (job?.leasedUntilMs ?? Infinity) ? job : undefined;
};

export const release = <Q extends Queue>(queue: Q, { id }: { id: number }, { nowMs }: ServiceContext): [Q, 'ok'] => {
  const job = overdueJob(queue, id, nowMs);
  return [job === undefined ? queue : makeReady(queue, id, job), 'ok'];
};

/** The jobs among the 100 IDs that start at `from`. */
export const list = (jobs: Queue['jobs'], from: number): { id: number; body: string }[] =>
  Array.from({ length: 100 }, (_, i) => from + i).flatMap((id) => {
    const job = jobs.get(id);
    return job === undefined ? [] : [{ id, body: job.body }];
  });

const invariants = {
  'exactly the jobs without a lease are ready': ({ jobs, ready }: Queue): boolean =>
    [...ready.values()].every((id) => jobs.get(id)?.leasedUntilMs === null) &&
    [...jobs.values()].filter((job) => job.leasedUntilMs === null).length === ready.size,
};

const init: Queue = { nextId: 1, jobs: PersistentMap.empty(), ready: OrderedMap.empty() };

export const api = service({
  name: 'jobs',
  init,
  requests: {
    push: { args: { body, priority }, returns: S.nat, apply: push },
    pushAll: { args: { bodies: S.list(body, 100) }, returns: S.nat, apply: pushAll },
    take: { args: { visibleMs: S.int(1, 3_600_000) }, returns: S.nullable(leased), timed: true, apply: take },
    ack: { args: { id: S.nat, attempt: S.nat }, returns: S.boolean, timed: true, apply: ack },
    release: { args: { id: S.nat }, timed: true, apply: release },
    ready: { returns: S.nat, read: (queue) => queue.ready.size },
    list: { args: { from: S.int(1, 1e15) }, returns: page, read: (queue, { from }) => list(queue.jobs, from) },
  },
  invariants,
});

export default api;
