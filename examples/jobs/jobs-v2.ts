/** Version 2 of the job queue sets a job aside once its third lease has run out. */
import { PersistentMap, S, service } from 'ironkeel';
import * as v1 from './jobs-v1.js';

interface Queue extends v1.Queue {
  readonly dead: PersistentMap<number, v1.Job>;
}

const migrate = (old: v1.Queue): Queue => ({ ...old, dead: PersistentMap.empty() });

const from = S.int(1, 1e15);

export const api = service({
  name: 'jobs',
  init: migrate(v1.api.init),
  upgrade: { from: v1.api, migrate, keep: ['push', 'pushAll', 'take', 'ack', 'ready', 'list'] },
  requests: {
    release: {
      args: { id: S.nat },
      timed: true,
      apply: (queue, { id }, context) => {
        const job = v1.overdueJob(queue, id, context.nowMs);
        if (job === undefined || job.attempt < 3) return v1.release(queue, { id }, context);
        return [{ ...queue, jobs: queue.jobs.delete(id), dead: queue.dead.set(id, job) }, 'ok'];
      },
    },
    dead: { args: { from }, returns: v1.page, read: (queue, { from }) => v1.list(queue.dead, from) },
  },
  invariants: {
    'a dead job is never leased': ({ jobs, dead }) => [...dead.keys()].every((id) => !jobs.has(id)),
  },
});

export default api;
