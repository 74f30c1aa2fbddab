/** A job queue in order of arrival. A job that has failed too often is set aside. */
import { PersistentMap, S, service } from 'ironkeel';

interface Job {
  readonly body: string;
  readonly attempts: number;
  readonly attemptsMax: number;
  readonly status: 'waiting' | 'running' | 'dead';
}

const init = {
  nextId: 1,
  jobs: PersistentMap.empty<number, Job>(),
  /** The IDs of the waiting jobs, oldest first. */
  waiting: [] as readonly number[],
  done: 0,
};

export const api = service({
  name: 'queue',
  init,
  requests: {
    submit: {
      args: { body: S.text(1024), attemptsMax: S.optional(S.int(1, 10), 3) },
      returns: S.nat,
      apply: (queue, { body, attemptsMax }) => {
        if (queue.waiting.length >= 1000) return { error: 'the queue is full' };
        const id = queue.nextId;
        const jobs = queue.jobs.set(id, { body, attempts: 0, attemptsMax, status: 'waiting' });
        return [{ ...queue, nextId: id + 1, jobs, waiting: [...queue.waiting, id] }, id];
      },
    },
    take: {
      returns: S.nullable(S.struct({ id: S.nat, body: S.text(1024) })),
      apply: (queue) => {
        const [id, ...waiting] = queue.waiting;
        if (id === undefined) return [queue, null];
        const job = queue.jobs.get(id) as Job;
        const jobs = queue.jobs.set(id, { ...job, attempts: job.attempts + 1, status: 'running' });
        return [
          { ...queue, jobs, waiting },
          { id, body: job.body },
        ];
      },
    },
    finish: {
      args: { id: S.nat },
      apply: (queue, { id }) => {
        if (queue.jobs.get(id)?.status !== 'running') return { error: `job ${id} is not running` };
        return [{ ...queue, jobs: queue.jobs.delete(id), done: queue.done + 1 }, 'ok'];
      },
    },
    fail: {
      args: { id: S.nat, code: S.int(100, 599) },
      apply: (queue, { id, code }) => {
        const job = queue.jobs.get(id);
        if (job?.status !== 'running') return { error: `job ${id} is not running` };
        const mayRetry = (code === 429 || code >= 500) && job.attempts < job.attemptsMax;
        if (!mayRetry) return [{ ...queue, jobs: queue.jobs.set(id, { ...job, status: 'dead' }) }, 'ok'];
        return [
          { ...queue, jobs: queue.jobs.set(id, { ...job, status: 'waiting' }), waiting: [...queue.waiting, id] },
          'ok',
        ];
      },
    },
    cancel: {
      args: { id: S.nat },
      apply: (queue, { id }) => {
        if (!queue.waiting.includes(id)) return { error: `job ${id} is not waiting` };
        const waiting = queue.waiting.filter((other) => other !== id);
        return [{ ...queue, jobs: queue.jobs.delete(id), waiting, done: queue.done + 1 }, 'ok'];
      },
    },
    length: { returns: S.nat, read: ({ waiting }) => waiting.length },
  },
  invariants: {
    'no job is lost': ({ nextId, jobs, done }) => jobs.size + done === nextId - 1,
    'only waiting jobs are in line': ({ jobs, waiting }) => waiting.every((id) => jobs.get(id)?.status === 'waiting'),
    'no job is in line twice': ({ waiting }) => new Set(waiting).size === waiting.length,
    'no job runs too often': ({ jobs }) => [...jobs.values()].every((job) => job.attempts <= job.attemptsMax),
  },
});

export default api;
