/**
 * The costs of the web pages. `npm run bench -- web viewer` draws a generated trace in Chromium, or given files.
 * `npm run bench -- web dashboard` compares a cluster's throughput with and without a dashboard.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { chromium } from 'playwright-core';
import { openViewable } from '../src/cli/viewer/open.js';
import { binFile } from '../src/platform/package-root.js';
import { E } from '../src/spec/prelude.js';
import { medianOf } from '../src/tools/bench/median.js';
import { ProcessCluster } from '../src/tools/processes/process-cluster.js';
import { htmlReply, jsonReply, WebServer } from '../src/web/server.js';
import { layOut } from '../src/web/trace/layout.js';
import { servedViewer, type Viewable, wholeLengthMax } from '../src/web/viewer-page.js';
import * as rsm from '../systems/ironrsm/index.js';
import { openClosedLoop } from './replication/closed-loop.js';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    steps: { type: 'string', default: '100000' },
    rounds: { type: 'string', default: '20' },
    seconds: { type: 'string', default: '3' },
  },
});

const request = rsm.encodeCommand({ tag: 'increment', key: Buffer.from('count'), by: 1 });

const loaded = async (clients: number) => {
  const options = { system: 'ironrsm', name: 'web', nodes: 3, application: 'kv', check: 'inline' } as const;
  const cluster = await ProcessCluster.start(options);
  const counter = { answered: 0 };
  const load = await openClosedLoop({
    cluster: cluster.name,
    replicas: cluster.replicas,
    clients,
    bundle: 1,
    request: () => request,
    accept: () => true,
    onAnswered: () => counter.answered++,
  });
  return { cluster, counter, stop: () => load.close().then(() => cluster.stop()) };
};

const seconds = (ms: number): string => `${(ms / 1000).toFixed(2)} s`;

const timed = async <A>(what: string, work: () => Promise<A>): Promise<A> => {
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  const result = await work();
  const { user, system } = process.cpuUsage(startCpu);
  console.log(
    `${what}: ${seconds(performance.now() - startMs)}; CPU of this process ${seconds((user + system) / 1000)}`,
  );
  return result;
};

const draw = async (url: string): Promise<void> => {
  const executablePath = process.env.PATH?.split(delimiter)
    .map((path) => join(path, 'chromium'))
    .find(existsSync);
  if (executablePath === undefined) throw new Error('chromium is not on PATH');
  const disabled = ['gpu', 'quic', 'background-networking', 'component-update', 'sync'];
  const args = ['--no-first-run', ...disabled.map((name) => `--disable-${name}`)];
  const browser = await chromium.launch({ executablePath, args, chromiumSandbox: process.getuid?.() !== 0 });
  try {
    const page = await browser.newPage({ viewport: { width: 1920, height: 1080 } });
    const session = await page.context().newCDPSession(page);
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    await timed('from the request to the drawn diagram', async () => {
      await page.goto(url, { timeout: 0 });
      await page.waitForFunction('document.querySelectorAll(".step").length > 10');
      await page.evaluate('new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))');
    });
    const { metrics } = await session.send('Performance.getMetrics');
    const busy = metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN;
    console.log(`CPU of the page's main thread: ${seconds(busy * 1000)}`);
  } finally {
    await browser.close();
  }
};

/** Three hosts in turn: each receives the last broadcasts of the other two, and sends its own. */
const generated = (): Viewable => {
  const hostAt = (step: number): string => `10.0.0.${(step + 3) % 3}:7000`;
  const bytesAt = (step: number): Uint8Array => Buffer.from(String(step));
  return layOut({
    heading: { kind: 'Generated', title: 'bench', source: 'none', facts: [], notes: [] },
    hosts: [0, 1, 2].map((step) => ({ address: hostAt(step) })),
    steps: Array.from({ length: Number(values.steps) }, (_, step) => ({
      node: hostAt(step),
      received: [step - 2, step - 1].map((sender) => ({ peer: hostAt(sender), bytes: bytesAt(sender) })),
      sent: [step + 1, step + 2].map((receiver) => ({ peer: hostAt(receiver), bytes: bytesAt(step) })),
      actions: [{ tag: 'relay' }],
      states: () => [],
    })),
    decode: () => ({ tag: 'ping' }),
  });
};

const viewer = async (): Promise<void> => {
  const paths = positionals.slice(1);
  const viewable = await timed('loading', async () => (paths.length === 0 ? generated() : openViewable(paths)));
  const { view } = viewable;
  if (view.tag === 'trace') console.log(`${view.steps.lane.length} steps, ${view.arrows.from.length} arrows`);
  const routes = {
    'GET /': () => htmlReply(servedViewer(viewable)),
    'GET /step': (query: URLSearchParams) => jsonReply(viewable.detail?.(Number(query.get('at')), wholeLengthMax)),
  };
  const server = await WebServer.listen({ host: '127.0.0.1', port: 0, isPrivate: true, routes });
  if (E.isLeft(server)) throw new Error(server.left);
  await draw(server.right.url).finally(() => server.right.close());
};

/** The dashboard is paused in every other period, so that both halves of a round see the same machine. */
const dashboard = async (): Promise<void> => {
  const { cluster, counter, stop } = await loaded(64);
  const child = spawn(process.execPath, [binFile, 'dashboard', '--config', cluster.configFile]);
  process.once('exit', () => child.kill('SIGKILL'));
  const url = /http:\S+/.exec(String(await once(child.stdout, 'data')))?.[0];
  const rate = async (isOpen: boolean): Promise<number> => {
    child.kill(isOpen ? 'SIGCONT' : 'SIGSTOP');
    const [answered, startMs] = [counter.answered, performance.now()];
    // An open page makes this request once a second.
    for (let second = 0; second < Number(values.seconds); second++)
      await Promise.all([sleep(1000), isOpen && fetch(`${url}state`).then((response) => response.text())]);
    return ((counter.answered - answered) * 1000) / (performance.now() - startMs);
  };
  // Warms up both processes.
  for (const isOpen of [true, true]) await rate(isOpen);
  const ratios: number[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    const isOpenFirst = round % 2 === 0;
    const [first, second] = [await rate(isOpenFirst), await rate(!isOpenFirst)];
    const [open, closed] = isOpenFirst ? [first, second] : [second, first];
    ratios.push(open / closed);
    console.log(`${Math.round(open)} requests/s with the dashboard, ${Math.round(closed)} without`);
  }
  const range = `${Math.min(...ratios).toFixed(3)} to ${Math.max(...ratios).toFixed(3)}`;
  console.log(`throughput with the dashboard: ${medianOf(ratios).toFixed(3)} of that without (median; ${range})`);
  child.kill('SIGKILL');
  await stop();
};

const run = { viewer, dashboard }[positionals[0] ?? ''];
if (run === undefined) throw new Error('name what to measure: viewer or dashboard');
await run();
