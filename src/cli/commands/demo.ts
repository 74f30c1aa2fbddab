/**
 * `ironkeel demo`: proves a service and runs it through a failover. Then it runs IronRSM replicas under load, triggers
 * a bug in all of them, and kills the leader. Last, it moves an IronKV shard under load, and reports the results.
 */

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { demoMovedShard, type MovedShard } from '../../../systems/ironkv/tools/moved-shard.js';
import { type HistoryVerdict, jsonHistory, judgeRecorded } from '../../checks/linearizability/index.js';
import { directoryProblem } from '../../host/directories.js';
import { monotonicNowMs } from '../../host/real-time.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { problemText } from '../../platform/problem.js';
import { DemoLoad } from '../../replication/tools/demo-load.js';
import { findLeader } from '../../replication/tools/leader.js';
import type { NodeProcess } from '../../tools/processes/node-process.js';
import { ProcessCluster, type Totals, totalsOf } from '../../tools/processes/process-cluster.js';
import { awaitReplies, demoTimeoutMs } from '../../tools/service.js';
import { violationWords } from '../../tools/status/violation-words.js';
import { type BankRun, demoBank, isBankRight } from '../demo/bank.js';
import { demoPlant, type StruckBug, strikeBug } from '../demo/bug.js';
import { type WebFlags, withWebFlags } from '../web-port.js';

interface DemoFlags extends WebFlags {
  readonly seconds: number;
  readonly keep?: boolean;
  readonly skipScript?: boolean;
  readonly journal?: string;
  readonly json?: boolean;
}

const clients = 8;
const replicas = 3;

/** The fraction of `--seconds` spent warming up. */
const warmUpShare = 0.2;

/** The demo times out if one stage takes this long. The whole run has no limit, because a machine may be slow. */
const stageMsMax = 180_000;

/** The replies that show that the cluster serves its clients. */
const repliesMin = 100;

/** The IronKV part runs for a quarter of `--seconds`, but at least this long. */
const shardSecondsMin = 2;

/** The time limit of the linearizability check. */
const historyLimitMs = 120_000;

/** Prints a line of narration. */
type Say = (line: string) => void;

/** With `--json`, the narration goes to stderr, which leaves stdout to the result. */
const narrator =
  (json: boolean): Say =>
  (line) => {
    (json ? process.stderr : process.stdout).write(`${line}\n`);
  };

/** Ends the process if the narration pauses for `stageMsMax`. */
const withWatchdog = (print: Say): { readonly say: Say; readonly stopWatchdog: () => void } => {
  let watchdog: NodeJS.Timeout | undefined = setTimeout(() => {
    print(`The demo timed out: it made no progress for ${stageMsMax / 1000} s. Retry when the machine is less busy.`);
    process.exit(exitCodes.inconclusive);
  }, stageMsMax);
  return {
    say: (line) => {
      watchdog?.refresh();
      print(line);
    },
    stopWatchdog: () => {
      clearTimeout(watchdog);
      watchdog = undefined;
    },
  };
};

/** The results of the IronRSM part. */
interface Findings {
  readonly requestsAnswered: number;
  readonly outcomesUnknown: number;
  readonly lost: number;
  readonly contradictions: number;
  /** Whether the client history is linearizable, or `unknown` if the check reached a limit. */
  readonly history: HistoryVerdict['answer'];
  readonly gapMs: number;
  readonly bug: StruckBug;
}

/** Checks the client history for linearizability. */
const judge = (history: DemoLoad['history'], model: 'kv' | 'table', say: Say): HistoryVerdict['answer'] => {
  say('Checking that the history of all clients is linearizable.');
  const verdict = judgeRecorded(model, history, {
    limits: { time: { limitMs: historyLimitMs, nowMs: monotonicNowMs } },
  });
  if (verdict.answer === 'not') say(`VIOLATION: the history is not linearizable: ${violationWords(verdict.violation)}`);
  if (verdict.answer === 'unknown') say(`The check is inconclusive: ${verdict.why}.`);
  return verdict.answer;
};

/** Restarts a replica with an empty data directory, to show that the cluster rejects it. */
const restartForgetful = async (cluster: ProcessCluster, node: NodeProcess, say: Say): Promise<void> => {
  say(`Restarting ${node.id} with an empty data directory. The cluster rejects it, because it has lost its state:`);
  const words = await cluster.startForgetful(node);
  if (words === undefined) throw new Error(`${node.id} was accepted although it had lost its state`);
  say(`  ${words.trim()}`);
};

/** Restarts a replica with its data, and then kills another, so that every quorum needs the recovered replica. */
const comeBack = async (cluster: ProcessCluster, node: NodeProcess, say: Say): Promise<void> => {
  const begunMs = performance.now();
  await cluster.restart(node);
  say(`Restarting it with its own data directory. It recovers in ${Math.round(performance.now() - begunMs)} ms.`);
  const other = cluster.nodes.find(({ id }) => id !== node.id) as NodeProcess;
  say(`Killing ${other.id}. Every quorum now depends on the recovered replica, ${node.id}.`);
  await other.stats();
  await other.end('SIGKILL');
};

const runLoad = async (cluster: ProcessCluster, { seconds, journal }: DemoFlags, say: Say): Promise<Findings> => {
  const load = new DemoLoad(cluster);
  const { ledger, gaps } = load;
  say(`${clients} clients increment counters and write notes.`);
  load.start(clients);
  await Promise.all([sleep(seconds * warmUpShare * 1000), awaitReplies(ledger, repliesMin)]);
  const bug = await strikeBug(cluster, load, ledger, seconds * 250, say);
  const leader = await findLeader(cluster, Infinity);
  // Fetch the counters now, because a killed process cannot report them.
  await leader.stats();
  say(
    `${ledger.acknowledged} requests answered so far. Killing the leader, ${leader.id} (SIGKILL on process ${leader.pid}).`,
  );
  gaps.restart();
  await leader.end('SIGKILL');
  await restartForgetful(cluster, leader, say);
  // An audit reads the journals of only one incarnation per node.
  if (journal === undefined) await comeBack(cluster, leader, say);
  await Promise.all([sleep(seconds * 300), awaitReplies(ledger, repliesMin)]);
  await load.stop();
  const gapMs = gaps.longestMs;
  say(`The cluster stayed available. The longest time without a reply was ${gapMs} ms.`);
  say('Reading back every key.');
  const found = await load.readBack(demoTimeoutMs);
  const wrong = [...found].flatMap(([key, value]) => ledger.contradiction(key, value) ?? []);
  for (const { key, found: value, atLeast, atMost } of wrong) {
    say(`VIOLATION: ${key} is ${value}, but the replies to clients imply ${atLeast} to ${atMost}.`);
  }
  if (journal !== undefined) writeFileSync(join(journal, 'clients.history.json'), jsonHistory(load.history, 'kv'));
  const history = judge(load.history, 'kv', say);
  return {
    requestsAnswered: ledger.acknowledged,
    outcomesUnknown: ledger.unknown,
    lost: wrong.reduce((sum, w) => sum + ledger.lost(w), 0),
    contradictions: wrong.length,
    history,
    gapMs,
    bug,
  };
};

/** Creates the journal directory. It must be empty, so that the journals of different clusters do not mix. */
const emptyDirectory = (folder: string): void => {
  const problem = directoryProblem(folder);
  if (problem !== undefined)
    throw new UsageError(`--journal ${folder} cannot be used: ${problemText(problem)}. Choose a new directory.`);
  if (readdirSync(folder).length > 0) throw new UsageError(`--journal ${folder} is not empty. Choose a new directory.`);
};

const isBroken = ({ contradictions, history, keysMoved, violations, failed }: MovedShard): boolean =>
  contradictions > 0 || history === 'not' || keysMoved === 0 || violations > 0 || failed > 0;

const historyWords = (answer: HistoryVerdict['answer']): string => (answer === 'not' ? 'NOT linearizable' : answer);

const sayBank = ({ proof, deposits, balance, violations }: BankRun, say: Say): void => {
  say('');
  say('The bank:');
  say(`proof                        ${proof}`);
  say(`deposits acknowledged        ${deposits}`);
  say(`balance after the failover   ${balance}`);
  say(`violations                   ${violations}`);
};

const sayReplicas = (findings: Findings, totals: Totals, refused: number, say: Say): void => {
  say('');
  say('IronRSM:');
  say(`requests answered            ${findings.requestsAnswered}`);
  say(`outcomes unknown             ${findings.outcomesUnknown}`);
  say(`steps checked                ${totals.stepsChecked} of ${totals.steps}`);
  say(`replicas that caught the bug ${refused}`);
  say(`other violations             ${totals.violations}`);
  say(`acknowledged requests lost   ${findings.lost}`);
  say(`client history               ${historyWords(findings.history)}`);
  say(`longest gap after the kill   ${findings.gapMs} ms`);
};

const sayShard = (shard: MovedShard, say: Say): void => {
  say('');
  say('IronKV:');
  say(`requests answered            ${shard.requestsAnswered}`);
  say(`outcomes unknown             ${shard.outcomesUnknown}`);
  say(`keys moved                   ${shard.keysMoved} in ${shard.moveMs} ms`);
  say(`steps checked                ${shard.stepsChecked} of ${shard.steps}`);
  say(`violations                   ${shard.violations}`);
  say(`acknowledged requests lost   ${shard.lost}`);
  say(`client history               ${historyWords(shard.history)}`);
};

const keepRunning = async (flags: DemoFlags, say: Say): Promise<void> =>
  (await import('../demo/playground.js')).runPlayground(flags, say);

const runScript = async (flags: DemoFlags): Promise<void> => {
  const { seconds, journal } = flags;
  if (journal !== undefined) emptyDirectory(journal);
  const json = flags.json === true;
  const { say, stopWatchdog } = withWatchdog(narrator(json));
  if (flags.keep === true) say('The dashboard starts after the scripted part. Add --skip-script to start it at once.');
  say('1. A service: prove it, call it over HTTP, and kill its leader.');
  const bank = await demoBank(say);
  say('');
  say('2. IronRSM, the engine beneath it: a key-value store survives a bug in the engine, and two crashes.');
  const cluster = await ProcessCluster.start({
    system: 'ironrsm',
    name: 'demo',
    nodes: replicas,
    application: 'kv',
    check: 'inline',
    journal,
    durable: true,
    plant: demoPlant,
  });
  for (const node of cluster.nodes) say(`Replica ${node.id} runs as process ${node.pid} on ${node.address}.`);
  const findings = await runLoad(cluster, flags, say);
  say('');
  say('3. IronKV: a sharded store moves keys while it serves them.');
  const shard = await demoMovedShard({
    seconds: Math.max(shardSecondsMin, seconds / 4),
    journal: journal === undefined ? undefined : join(journal, 'ironkv'),
    say,
    judge: (history, model) => judge(history, model, say),
  });
  const reports = await cluster.stop(demoTimeoutMs);
  stopWatchdog();
  const { violations: refused, ...totals } = totalsOf(reports.map((r) => r.stats));
  // The plant causes one expected violation per replica. The restarted replica does not trigger it again.
  const violations = refused - replicas;
  const failed = reports.filter(
    ({ exit, stats }) =>
      exit.signal === null && exit.code !== (stats?.violations === 0 ? exitCodes.ok : exitCodes.violation),
  );
  for (const { id, exit, lastWords } of failed) {
    say(`FAILED: replica ${id} exited with code ${exit.code}:`);
    say(lastWords);
  }
  const broken =
    findings.contradictions > 0 ||
    findings.history === 'not' ||
    violations !== 0 ||
    findings.bug.understudies !== replicas ||
    failed.length > 0 ||
    isBroken(shard) ||
    !isBankRight(bank);
  sayBank(bank, say);
  sayReplicas(findings, { ...totals, violations }, refused, say);
  sayShard(shard, say);
  if (journal !== undefined) {
    say(`Audit the run from its journals: npx ironkeel audit ${journal}`);
    say(`                                 npx ironkeel audit ${join(journal, 'ironkv')}`);
  }
  if (flags.keep === true) await keepRunning(flags, say);
  const interrupted = flags.keep === true && !broken;
  const known = findings.history === 'linearizable' && shard.history === 'linearizable';
  const fine = known ? exitCodes.ok : exitCodes.inconclusive;
  const exitCode = broken ? exitCodes.violation : interrupted ? exitCodes.interrupted : fine;
  conclude({
    command: 'demo',
    exitCode,
    json,
    fields: { ...findings, ...totals, violations, clients, nodes: replicas, shard, bank },
  });
};

const runDemo = async (flags: DemoFlags): Promise<void> => {
  const { keep, skipScript, listen, allowHost, journal, json = false } = flags;
  if (keep !== true && (skipScript ?? listen ?? allowHost) !== undefined)
    throw new UsageError('--skip-script, --listen and --allow-host apply to the dashboard, which needs --keep.');
  if (skipScript !== true) return runScript(flags);
  if (journal !== undefined) throw new UsageError('--journal records the scripted part. Remove it, or --skip-script.');
  await keepRunning(flags, narrator(json));
  conclude({ command: 'demo', exitCode: exitCodes.interrupted, json, fields: {} });
};

/** Adds `demo` to the command line. */
export const registerDemo = (program: Command): void => {
  const command = program
    .command('demo')
    .description(
      'Run a self-contained demo on local processes. A service is proved, answers HTTP and survives the loss of its leader. Then three IronRSM replicas survive a bug in all of them, and three IronKV hosts move a shard under load.',
    )
    .option('--seconds <n>', 'duration of the load', wholeFlag('--seconds', 2, 30), 12)
    .option('--keep', 'afterwards, run IronRSM and IronKV until Ctrl-C, with a dashboard whose buttons inject faults')
    .option('--skip-script', 'with --keep: start the dashboard at once')
    .option('--journal <dir>', 'write the journals and the client history to this new directory, for ironkeel audit')
    .option('--json', 'print one JSON object as the last line');
  withWebFlags(command).action(runDemo);
};
