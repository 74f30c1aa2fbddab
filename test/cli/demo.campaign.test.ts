/** The demo on a machine that gives its replicas no CPU time for a while. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from './command-line.js';

/** Longer than a request's default timeout, and than the default search for a leader. */
const stallMs = 15_000;

it.skipIf(process.platform === 'win32')('the demo passes although its replicas stall', async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const demo = bench.start('demo', '--seconds', '4');
  const signalReplicas = (signal: NodeJS.Signals): void => {
    for (const [, pid] of demo.stdout.matchAll(/runs as process (\d+)/g)) {
      try {
        process.kill(Number(pid), signal);
      } catch {
        // The demo has killed this replica.
      }
    }
  };
  // These lines precede the search for the leader, and the final reads.
  for (const line of ['Each replica caught the bug', 'The cluster stayed available']) {
    await demo.printed(line);
    signalReplicas('SIGSTOP');
    await sleep(stallMs);
    signalReplicas('SIGCONT');
  }
  const { code, stdout, stderr } = await demo.ended;
  expect(code, stdout + stderr).toBe(0);
});
