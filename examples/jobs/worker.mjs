/** A worker that waits for jobs without polling: `node worker.mjs cluster.yaml`. */
import { connect, watch } from 'ironkeel';

const jobs = await connect(process.argv[2] ?? 'cluster.yaml');

for (;;) {
  const job = await jobs.take({ visibleMs: 30_000 });
  if (job === null) {
    // A new watch starts with the current count, so it cannot miss a job that arrived after the `take`.
    for await (const count of watch(jobs, 'ready', {})) if (count > 0) break;
  } else {
    const isAcknowledged = await jobs.ack({ id: job.id, attempt: job.attempt });
    console.log(`job ${job.id} ${isAcknowledged ? 'done' : 'timed out'}: ${job.body}`);
  }
}
