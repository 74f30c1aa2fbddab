/**
 * The IronKV part of the demo: runs three hosts under load, moves half of the keys to another host, and verifies that
 * no acknowledged write was lost.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type HistoryVerdict, jsonHistory } from '../../../src/checks/linearizability/index.js';
import { exitCodes } from '../../../src/platform/outcome.js';
import { E } from '../../../src/spec/prelude.js';
import type { History } from '../../../src/tools/history.js';
import { ProcessCluster, totalsOf } from '../../../src/tools/processes/process-cluster.js';
import { awaitReplies, demoTimeoutMs } from '../../../src/tools/service.js';
import * as kv from '../client/client.js';
import { bytesOf, KvLoad, keyOf, keysCount, kvClients } from './mixed-load.js';

/** The demo's results. */
export interface MovedShard {
  readonly requestsAnswered: number;
  readonly outcomesUnknown: number;
  readonly keysMoved: number;
  readonly moveMs: number;
  /** The longest time without an answer to any client, while keys moved. */
  readonly gapMs: number;
  readonly lost: number;
  readonly contradictions: number;
  /** Whether the clients' history is linearizable; `unknown` if the check took too long. */
  readonly history: HistoryVerdict['answer'];
  readonly steps: number;
  readonly stepsChecked: number;
  readonly violations: number;
  /** The number of hosts that did not exit cleanly. */
  readonly failed: number;
}

const hosts = 3;

/** After this many increments, both halves of the key range hold keys. */
const repliesMin = 100;

/** The options of the IronKV demo. */
export interface MovedShardOptions {
  readonly seconds: number;
  /** A directory to create for the hosts' journals and the clients' history, if they are wanted. */
  readonly journal: string | undefined;
  readonly say: (line: string) => void;
  readonly judge: (history: History, model: 'table') => HistoryVerdict['answer'];
}

/** Runs the load for about `seconds`, with the move halfway. Throws if a process fails to start or the move fails. */
export const demoMovedShard = async ({ seconds, journal, say, judge }: MovedShardOptions): Promise<MovedShard> => {
  if (journal !== undefined) mkdirSync(journal);
  const cluster = await ProcessCluster.start({
    ...{ name: 'demo-kv', system: 'ironkv', nodes: hosts, administrators: 1, check: 'inline', journal },
  });
  const { administrators, replicas } = cluster;
  const options = { cluster: cluster.name, hosts: replicas, datagramBytesMax: 8192 };
  say(
    `IronKV: ${hosts} hosts, and ${kvClients} clients that increment ${keysCount} keys. The first host owns every key.`,
  );
  const load = new KvLoad();
  load.start(options);
  await Promise.all([sleep(seconds * 500), awaitReplies(load.ledger, repliesMin)]);
  const administrator = await kv.Administrator.open({ ...options, administrators });
  if (E.isLeft(administrator)) throw new Error(administrator.left);
  const recipient = replicas[1];
  if (recipient === undefined) throw new Error('the demo needs a second host');
  say(`${load.ledger.acknowledged} requests answered so far. Moving the upper half of the keys to the second host.`);
  load.gaps.restart();
  const startedAt = performance.now();
  const moved = await administrator.right.shard(
    { lo: bytesOf(keyOf(keysCount / 2)), hi: null, recipient },
    demoTimeoutMs,
  );
  const [moveMs, gapMs] = [Math.round(performance.now() - startedAt), load.gaps.longestMs];
  if (E.isLeft(moved)) throw new Error(moved.left.message);
  await sleep(seconds * 500);
  await load.stop();
  const statuses = await administrator.right.status(demoTimeoutMs);
  await administrator.right.close();
  const keysMoved = statuses[1]?.answer?.keys ?? 0;
  say(`Moved ${keysMoved} keys in ${moveMs} ms. The longest time without a reply during the move was ${gapMs} ms.`);
  const { ledger } = load;
  const found = await load.readBack(options, demoTimeoutMs);
  const wrong = [...found].flatMap(([key, value]) => ledger.contradiction(key, value) ?? []);
  for (const { key, found: value, atLeast, atMost } of wrong) {
    say(`VIOLATION: ${key} is ${value}, but the replies to clients imply ${atLeast} to ${atMost}.`);
  }
  if (journal !== undefined) writeFileSync(join(journal, 'clients.history.json'), jsonHistory(load.history, 'table'));
  const history = judge(load.history, 'table');
  const reports = await cluster.stop(demoTimeoutMs);
  const failed = reports.filter(({ exit }) => exit.code !== exitCodes.ok);
  for (const { id, exit, lastWords } of failed) say(`FAILED: host ${id} exited with code ${exit.code}:\n${lastWords}`);
  const { steps, stepsChecked, violations } = totalsOf(reports.map((r) => r.stats));
  return {
    ...{ requestsAnswered: ledger.acknowledged, outcomesUnknown: ledger.unknown, keysMoved, moveMs, gapMs },
    ...{ lost: wrong.reduce((sum, w) => sum + ledger.lost(w), 0), contradictions: wrong.length, history },
    ...{ steps, stepsChecked, violations, failed: failed.length },
  };
};
