/** The demo's service: the bank of `ironkeel new` is proved, called over HTTP, and loses its leader. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { exitCodes } from '../../platform/outcome.js';
import { packageRoot } from '../../platform/package-root.js';
import { findLeader } from '../../replication/tools/leader.js';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import { ProcessCluster, totalsOf } from '../../tools/processes/process-cluster.js';
import { demoTimeoutMs } from '../../tools/service.js';

type Say = (line: string) => void;

export interface BankRun {
  /** `not run` if the optional solver is missing. */
  readonly proof: 'proved' | 'not run' | 'failed';
  readonly overdraftRefused: boolean;
  /** The acknowledged deposits of 1 across the failover, and the balance that they gave. */
  readonly deposits: number;
  readonly balance: number;
  readonly violations: number;
}

interface Answer {
  readonly status: number;
  readonly body: string;
}

const source = 'templates/replicated/system.ts';
const depositsBeforeKill = 20;
const deposits = 60;
const clients = 4;
const retryMs = 50;
const retryForMs = 120_000;

const hasSolver = (): boolean => {
  try {
    createRequire(import.meta.url).resolve('z3-solver');
    return true;
  } catch {
    return false;
  }
};

/** Runs `ironkeel prove` on `file`, and shows its output. */
export const proveBank = async (file: string, say: Say): Promise<BankRun['proof']> => {
  say('$ ironkeel prove ./system.ts');
  const child = spawn(process.execPath, [join(packageRoot, 'bin', 'ironkeel.js'), 'prove', file]);
  process.once('exit', () => child.kill());
  const [output, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
  for (const line of `${errors}${output}`.trimEnd().split('\n')) say(`  ${line}`);
  if (code === exitCodes.ok) return 'proved';
  if (hasSolver()) return 'failed';
  say('The demo continues without the proof.');
  return 'not run';
};

const urlOf = (node: NodeProcess, request: string): string => `http://127.0.0.1:${node.httpPort}/requests/${request}`;

const post = async (url: string, args: object, key: string): Promise<Answer> => {
  const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': key };
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(args) });
  return { status: response.status, body: (await response.text()).trim() };
};

/** Repeats the call with one key, on each node in turn, until its outcome is known. */
const postToAny = async (urls: readonly string[], args: object): Promise<Answer> => {
  const key = crypto.randomUUID();
  const untilMs = performance.now() + retryForMs;
  for (let i = 0; ; i++) {
    const url = urls[i % urls.length] as string;
    const answer = await post(url, args, key).catch((error: Error) => error);
    const isError = answer instanceof Error;
    if (!isError && answer.status !== 503 && answer.status !== 504) return answer;
    if (performance.now() > untilMs) throw new Error(`${url} gave no result: ${isError ? answer.cause : answer.body}`);
    await sleep(retryMs);
  }
};

const showCall = async (node: NodeProcess, request: string, args: object, say: Say): Promise<Answer> => {
  say(`$ curl ${urlOf(node, request)} --json '${JSON.stringify(args)}'`);
  const answer = await postToAny([urlOf(node, request)], args);
  say(`  ${answer.body}`);
  return answer;
};

/** Kills the leader while deposits are in flight. Returns the number that was acknowledged. */
const depositThroughFailover = async (cluster: ProcessCluster, say: Say): Promise<number> => {
  const urls = cluster.nodes.map((node) => urlOf(node, 'deposit'));
  let acknowledged = 0;
  const runClient = async (_: unknown, client: number): Promise<void> => {
    const first = client % urls.length;
    for (let i = 0; i < deposits / clients; i++) {
      const { status } = await postToAny([...urls.slice(first), ...urls.slice(0, first)], {
        account: 'bob',
        amount: 1,
      });
      if (status !== 200 || ++acknowledged !== depositsBeforeKill) continue;
      const leader = await findLeader(cluster, Infinity);
      // A killed process cannot report its violations.
      await leader.stats();
      say(`Killing the leader, ${leader.id}, after ${acknowledged} of them. The clients retry on the other nodes.`);
      await leader.end('SIGKILL');
    }
  };
  say(`${clients} clients make ${deposits} deposits of 1 for bob, each with an Idempotency-Key of its own.`);
  await Promise.all(Array.from({ length: clients }, runClient));
  say(`Node ${(await findLeader(cluster, Infinity)).id} leads now.`);
  return acknowledged;
};

export const demoBank = async (say: Say): Promise<BankRun> => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-demo-'));
  process.once('exit', () => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, 'system.mts');
  writeFileSync(file, readFileSync(join(packageRoot, source), 'utf8').replaceAll('NAME', 'bank'));
  say(`The bank is a few TypeScript functions and an invariant, in ${source}.`);
  const proof = await proveBank(file, say);
  say('Starting it on three nodes. Each one answers HTTP.');
  const cluster = await ProcessCluster.start({
    system: 'ironrsm',
    name: 'bank',
    nodes: 3,
    ids: ['a', 'b', 'c'],
    application: file,
    check: 'inline',
    durable: true,
    serveFlags: () => ['--http', '0'],
  });
  const [first, second] = cluster.nodes as readonly [NodeProcess, NodeProcess];
  await showCall(first, 'deposit', { account: 'ann', amount: 100 }, say);
  const overdraft = await showCall(second, 'withdraw', { account: 'ann', amount: 500 }, say);
  const acknowledged = await depositThroughFailover(cluster, say);
  const survivor = cluster.nodes.find(({ gone }) => !gone) as NodeProcess;
  const { status, body } = await showCall(survivor, 'balance', { account: 'bob' }, say);
  if (status !== 200) throw new Error(`the balance could not be read: ${body}`);
  const { violations } = totalsOf((await cluster.stop(demoTimeoutMs)).map(({ stats }) => stats));
  const { result: balance } = JSON.parse(body) as { readonly result: number };
  return { proof, overdraftRefused: overdraft.status === 409, deposits: acknowledged, balance, violations };
};

/** Whether no proof or check failed, and every deposit was executed exactly once. */
export const isBankRight = (run: BankRun): boolean =>
  run.proof !== 'failed' &&
  run.overdraftRefused &&
  run.violations === 0 &&
  run.deposits === deposits &&
  run.balance === deposits;
