/** A service with a bug that one input triggers, on real nodes whose supervisor only restarts them. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { logLines } from '../cli/command-line.js';
import { clusterOf, type Form, moduleOf } from './forms.js';
import { eventually } from './releases.js';

const burn = (ms: number): string =>
  `const used = () => { const { user, system } = process.threadCpuUsage(); return (user + system) / 1000; };
  for (const end = used() + ${ms}; used() < end; );`;

export const bugs = {
  loop: 'for (;;) try { while (n > 0); } catch {}',
  heap: 'const all = []; for (;;) all.push({ n });',
  exit: 'process.exit(1);',
  // Node's private function ends the process at once, as a crash of V8 or of an addon does.
  crash: 'process._kill(process.pid, 9);',
  // V8 ends the process for an array of this length.
  abort: "'x'.repeat(2 ** 28).split('');",
  // It uses no CPU time, like a request on a busy machine.
  blocked: 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
  // The call returns, and the event loop never runs again.
  leftover: '(async () => { for (;;) await 0; })();',
  slow: burn(200),
  slower: burn(2000),
  none: '',
};

export type Bug = keyof typeof bugs;

export const causes = { loop: 'time', heap: 'memory', exit: 'exit', crash: 'crash', abort: 'crash' };

const { IRONKEEL_TEST_CPU_MS: cpuMs } = process.env;

/** The default limit, unless the variable sets a lower one, which shortens a campaign on a busy machine. */
export const campaignSettings = cpuMs === undefined ? '' : `parameters: { requestCpuMsMax: ${cpuMs} }\n`;

/** No generated request has this argument, so the service passes its self-test. The log must not show it. */
export const trigger = 730_173;

/** Aborts count against a request's name. `ring` lets a timer fail without an effect on the clients of `add`. */
const timerRequests = `
  later: { args: { ...args, ms: S.int(0, 5000) }, timed: true, apply: (s, { n, ms }, { schedule }) => (schedule('k' + n + ms, ms, { tag: 'add', n }), [s, 'ok']) },
  alarm: { args, timed: true, apply: (s, { n }, { schedule }) => (schedule('alarm', 1000, { tag: 'ring', n }), [s, 'ok']) },
  ring: { args, apply: (s, { n }) => [{ ...s, sum: s.sum + checked(n) }, 'ok'] },`;

const sourceOf = (bug: Bug, hasTimers: boolean, migrate?: Bug): string => `
const checked = (n) => { if (n === ${trigger}) { ${bugs[bug]} } return n; };
const args = { n: S.int(0, 1e6) };
const requests = {
  add: { args, returns: S.nat, apply: (s, { n }) => [{ ...s, sum: s.sum + checked(n) }, s.sum + n] },
  mark: { args, apply: (s, { n }) => [{ ...s, mark: n }, 'ok'] },
  plus: { args, returns: S.nat, read: ({ sum }, { n }) => sum + checked(n) },
  fire: { args, apply: (s) => [{ ...s, sum: s.sum + 0 * checked(s.mark) }, 'ok'] },
  marked: { returns: S.nat, read: ({ mark }) => checked(mark) },
  ${hasTimers ? timerRequests : ''}
};
const init = { sum: 0, mark: 0 };
const first = service({ name: 'sums', init, requests });
const migrate = (s) => { const n = s.mark; if (n === ${trigger}) { ${bugs[migrate ?? 'none']} } return s; };
export const api = ${migrate === undefined ? 'first' : "service({ name: 'sums', init, requests, upgrade: { from: first, migrate } })"};`;

export const supervised = async (form: Form, size: number, bug: Bug, settings = '', flags: readonly string[] = []) => {
  const hasTimers = form.startsWith('application') && !form.endsWith('wormpaxos');
  const cluster = await clusterOf(form, size, settings, sourceOf(bug, hasTimers));
  const { bench, config, ids, nodes } = cluster;
  let isOver = false;
  let earlierLogs = '';
  let restarts = 0;
  const log = (): string => earlierLogs + [...nodes.values()].map(({ stderr }) => stderr).join('');
  onTestFailed(() => console.error(log().slice(-12_000)));
  const supervise = (id: string): void => {
    cluster.serve(id, flags, { execArgv: ['--max-old-space-size=128'] }).catch(() => undefined);
    void nodes.get(id)?.ended.then(({ stderr }) => {
      if (isOver) return;
      earlierLogs += stderr;
      restarts++;
      supervise(id);
    });
  };
  const ready = (id: string) => eventually(() => expect(nodes.get(id)?.stderr).toContain('"event":"ready"'));
  for (const id of ids) supervise(id);
  await Promise.all([...ids].map(ready));
  const client = await connect(config, { timeoutMs: 200_000 });
  const other = await connect(config, { timeoutMs: 200_000 });
  const marker = await connect(config, { timeoutMs: 200_000 });
  onTestFinished(async () => {
    isOver = true;
    await Promise.all([client.close(), other.close(), marker.close()]);
  });
  let sum = 0;
  const write = async (): Promise<void> => void expect(await other.add({ n: 1 })).toBe(++sum);
  await write();
  const signal = (name: NodeJS.Signals): void => {
    for (const { child } of nodes.values()) child.kill(name);
  };
  return {
    bench,
    module: cluster.module,
    dataOf: cluster.dataOf,
    /** The slow calls that the nodes are in. */
    runningCalls: () =>
      [...ids]
        .map((id) => `${cluster.dataOf(id)}/crash-note`)
        .filter(existsSync)
        .map((path) => JSON.parse(readFileSync(path, 'utf8').split('\n')[0]).running?.call),
    client,
    config,
    nodes,
    log,
    write,
    restarts: () => restarts,
    sum: () => sum,
    /** V8's report of a crash is no log event. */
    aborts: () => logLines(log().replaceAll(/^(?!\{).*\n/gm, '')).filter(({ event }) => event === 'requestAborted'),
    status: async () => (await bench.run('status', '--config', config)).stdout,
    /** Another client writes until `work` has ended. Returns the longest time that one of its writes took. */
    pauseDuring: async (work: () => Promise<unknown>): Promise<number> => {
      let isDone = false;
      let longestMs = 0;
      const writing = async (): Promise<void> => {
        for (let isLast = false; !isLast; await new Promise((resolve) => setTimeout(resolve, 100))) {
          isLast = isDone;
          const startMs = performance.now();
          await write();
          longestMs = Math.max(longestMs, performance.now() - startMs);
        }
      };
      await Promise.all([
        writing(),
        work().finally(() => {
          isDone = true;
        }),
      ]);
      return Math.round(longestMs);
    },
    /** Ends the nodes for good. */
    stop: async (name: NodeJS.Signals): Promise<void> => {
      isOver = true;
      signal(name);
      await Promise.all([...nodes.values()].map(({ ended }) => ended));
    },
    /**
     * Sends `mark` and `fire` to paused nodes, which then usually rehearse both before they execute either. Each
     * `attempt` is another request. Its `outcome` is the reply or the error's text.
     */
    fireInLog: async (attempt: number): Promise<{ readonly outcome: Promise<string> }> => {
      await marker.mark({ n: 0 });
      await client.fire({ n: 0 });
      signal('SIGSTOP');
      marker.mark({ n: trigger }).catch(() => undefined);
      await sleep(10);
      const outcome = client.fire({ n: attempt }).catch((error: Error) => error.message);
      await sleep(20);
      signal('SIGCONT');
      return { outcome };
    },
    /** Restarts the nodes in turn. With `migrate`, the new code is a second version. */
    deploy: async (next: Bug, migrate?: Bug): Promise<void> => {
      writeFileSync(cluster.module, moduleOf(form, sourceOf(next, hasTimers, migrate)));
      for (const id of ids) {
        await cluster.kill(id);
        await ready(id);
      }
    },
  };
};

export type Supervised = Awaited<ReturnType<typeof supervised>>;

/** The request fails definitely, and so does its repetition. */
export const expectFailure = async (request: () => Promise<unknown>): Promise<void> => {
  for (let i = 0; i < 2; i++)
    await expect(request()).rejects.toMatchObject({
      tag: 'Failed',
      known: 'not executed',
      message: expect.stringContaining('nothing was changed'),
    });
};

export const expectCleanLog = ({ log }: Supervised): void => {
  expect(log()).not.toContain('"event":"violation"');
  expect(log()).not.toMatch(new RegExp(`(?<!\\d)${trigger}`));
};
