/** A service with a bug that one input triggers, on real nodes whose supervisor only restarts them. */
import { writeFileSync } from 'node:fs';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { connect } from '../../src/index.js';
import { logLines } from '../cli/command-line.js';
import { clusterOf, type Form, moduleOf } from './forms.js';
import { eventually } from './releases.js';

export const bugs = {
  loop: 'for (;;) try { while (n > 0); } catch {}',
  heap: 'const all = []; for (;;) all.push({ n });',
  exit: 'process.exit(1);',
  // Node's private function ends the process at once, as a crash of V8 or of an addon does.
  crash: 'process._kill(process.pid, 9);',
  none: '',
};

export type Bug = keyof typeof bugs;

export const causes = { loop: 'time', heap: 'memory', exit: 'exit', crash: 'crash' };

/** No generated request has this argument, so the service passes its self-test. The log must not show it. */
export const trigger = 730_173;

const sourceOf = (bug: Bug, isOnEngine: boolean, migrate?: Bug): string => `
const checked = (n) => { if (n === ${trigger}) { ${bugs[bug]} } return n; };
const args = { n: S.int(0, 1e6) };
const requests = {
  add: { args, returns: S.nat, apply: (s, { n }) => [{ ...s, sum: s.sum + checked(n) }, s.sum + n] },
  mark: { args, apply: (s, { n }) => [{ ...s, mark: n }, 'ok'] },
  plus: { args, returns: S.nat, read: ({ sum }, { n }) => sum + checked(n) },
  marked: { returns: S.nat, read: ({ mark }) => checked(mark) },
  ${isOnEngine ? "later: { args: { ...args, ms: S.int(0, 5000) }, timed: true, apply: (s, { n, ms }, { schedule }) => (schedule('k' + n + ms, ms, { tag: 'add', n }), [s, 'ok']) }," : ''}
};
const init = { sum: 0, mark: 0 };
const first = service({ name: 'sums', init, requests });
const migrate = (s) => { const n = s.mark; if (n === ${trigger}) { ${bugs[migrate ?? 'none']} } return s; };
export const api = ${migrate === undefined ? 'first' : "service({ name: 'sums', init, requests, upgrade: { from: first, migrate } })"};`;

export const supervised = async (form: Form, size: number, bug: Bug, settings = '') => {
  const isOnEngine = form.startsWith('application');
  const cluster = await clusterOf(form, size, settings, sourceOf(bug, isOnEngine));
  const { bench, config, ids, nodes } = cluster;
  let isOver = false;
  let earlierLogs = '';
  let restarts = 0;
  const log = (): string => earlierLogs + [...nodes.values()].map(({ stderr }) => stderr).join('');
  onTestFailed(() => console.error(log().slice(-12_000)));
  const supervise = (id: string): void => {
    cluster.serve(id, [], { execArgv: ['--max-old-space-size=128'] }).catch(() => undefined);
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
  onTestFinished(async () => {
    isOver = true;
    await Promise.all([client.close(), other.close()]);
  });
  let sum = 0;
  const write = async (): Promise<void> => void expect(await other.add({ n: 1 })).toBe(++sum);
  await write();
  return {
    client,
    config,
    nodes,
    log,
    write,
    restarts: () => restarts,
    sum: () => sum,
    aborts: () => logLines(log()).filter(({ event }) => event === 'requestAborted'),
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
    /** Restarts the nodes in turn. With `migrate`, the new code is a second version. */
    deploy: async (next: Bug, migrate?: Bug): Promise<void> => {
      writeFileSync(cluster.module, moduleOf(form, sourceOf(next, isOnEngine, migrate)));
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
      message: expect.stringContaining('nothing was changed'),
    });
};

export const expectCleanLog = ({ log }: Supervised): void => {
  expect(log()).not.toContain('"event":"violation"');
  expect(log()).not.toMatch(new RegExp(`(?<!\\d)${trigger}`));
};
