/** `ironkeel audit`: checks the journals of a real cluster against its protocol and spec. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import {
  type AuditedNode,
  type AuditFound,
  type AuditReport,
  type ClusterJournals,
  findJournals,
  type RunningAudit,
} from '../../checks/audit/index.js';
import { headersOf } from '../../checks/audit/journals.js';
import { systemHelp, systemOf } from '../../cluster/registry/systems.js';
import { mayHaveChanged, whyNotAudited } from '../../define/earlier-files.js';
import { monotonicNowMs } from '../../host/real-time.js';
import { toolAborts } from '../../operations/limiter/tool-limits.js';
import { conclude, type ExitCode, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import type { Violation } from '../../spec/check.js';
import { E } from '../../spec/prelude.js';
import { violationWords } from '../../tools/status/violation-words.js';
import { onInterrupt } from '../output/interrupt.js';
import { ProgressLine } from '../output/progress.js';
import { auditHistory, type HistoryAnswer } from './audit/history.js';

interface AuditFlags {
  readonly every: number;
  readonly history?: string;
  readonly follow?: boolean;
  readonly idle?: number;
  readonly system?: string;
  readonly json?: boolean;
}

/** The number of steps to check before yielding to the event loop. */
const burstSteps = 2_000;

/** The polling interval for `--follow`. */
const pollMs = 200;

/** Times an audit and shows its progress line. */
class Progress {
  readonly #startMs = monotonicNowMs();
  readonly #startCpu = process.cpuUsage();
  readonly #line = new ProgressLine();

  get seconds(): number {
    return (monotonicNowMs() - this.#startMs) / 1000;
  }

  /** The CPU time of all threads since the audit started. */
  get cpuSeconds(): number {
    const { user, system } = process.cpuUsage(this.#startCpu);
    return Math.round((user + system) / 1000) / 1000;
  }

  show({ events }: RunningAudit): void {
    this.#line.show(() => `${events} events, ${Math.round(events / this.seconds)}/s`);
  }

  clear(): void {
    this.#line.clear();
  }
}

/** Checks all recorded steps. With `follow`, waits for more until `idle` seconds pass without any, or `stop()`. */
const run = async (audit: RunningAudit, { follow, idle }: AuditFlags, stop: () => boolean): Promise<Progress> => {
  const progress = new Progress();
  let lastMs = monotonicNowMs();
  let lastEvents = 0;
  for (;;) {
    const state = audit.advance(burstSteps);
    progress.show(audit);
    if (state === 'found' || stop()) break;
    if (state === 'more') {
      await sleep(0);
      continue;
    }
    if (follow !== true || audit.complete()) break;
    if (audit.events > lastEvents) {
      lastEvents = audit.events;
      lastMs = monotonicNowMs();
    } else if (idle !== undefined && monotonicNowMs() - lastMs > idle * 1000) break;
    await sleep(pollMs);
    audit.refresh();
  }
  progress.clear();
  return progress;
};

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

const printViolation = ({ node, step, file, shown, ...violation }: AuditFound): void => {
  const { nearestAllowedStep, ...evidence } = violation.evidence;
  const where = node === 'cluster' ? 'the whole cluster' : `step ${step} of ${node} (${file})`;
  say(`VIOLATION: ${where}: ${violationWords({ ...violation, evidence })}.`);
  for (const event of shown?.events ?? []) say(`    ${event}`);
  for (const action of shown?.actions ?? []) say(`    action: ${action}`);
  if (nearestAllowedStep !== undefined) say(`  nearest allowed step: ${JSON.stringify(nearestAllowedStep)}`);
};

const endWords: Readonly<Record<AuditedNode['end'], string>> = {
  complete: '',
  open: ', not closed',
  torn: ', truncated',
  unread: ', not read to the end',
};

const tell = (report: AuditReport, history: HistoryAnswer, seconds: number): void => {
  for (const { node, incarnation, steps, events, end } of report.nodes)
    say(`${node}, incarnation ${incarnation}: ${steps} steps, ${events} events${endWords[end]}`);
  for (const note of report.notes) say(note);
  if (report.found !== undefined) printViolation(report.found);
  if (history.violation !== undefined) say(`VIOLATION: ${violationWords(history.violation)}.`);
  for (const sentence of [...report.open, ...history.open]) say(`INCONCLUSIVE: ${sentence}`);
  const { events, steps, stepsChecked, specSteps, fullChecks } = report;
  say(
    `${events} events of ${steps} steps in ${seconds.toFixed(1)} s (${Math.round(events / seconds)} events/s); ${stepsChecked} steps passed every check, ${specSteps} spec steps, ${fullChecks} cluster-wide checks; history: ${history.answer}`,
  );
};

const alone = (violation: Violation, json: boolean): void => {
  say(`VIOLATION: ${violationWords(violation)}.`);
  const counts = { events: 0, steps: 0, stepsChecked: 0, seconds: 0, eventsPerSecond: 0, violations: 1 };
  conclude({
    command: 'audit',
    exitCode: exitCodes.violation,
    json,
    fields: { ...counts, found: [violation], rows: [] },
  });
};

const open = async (paths: readonly string[], flags: AuditFlags, found: ReturnType<typeof findJournals>) => {
  if (E.isLeft(found)) return undefined;
  const { cluster, nodes } = found.right;
  const system = await systemOf(cluster.system, flags.system, `The journals in ${paths.join(', ')} are`);
  const refusal = whyNotAudited(system, found.right);
  if (refusal !== undefined) throw new UsageError(`${refusal}.`);
  const each = headersOf(nodes);
  const opened = (await system.audits(cluster, each, found.right.builds)).open(found.right, {
    every: flags.every,
    follow: flags.follow === true,
  });
  if (E.isLeft(opened))
    throw new UsageError(
      ...opened.left.map(
        (why) => `The journals of "${cluster.cluster}" contain an invalid cluster configuration: ${why}.`,
      ),
    );
  return opened.right;
};

const withCaveat = (report: AuditReport, { cluster, nodes }: ClusterJournals): AuditReport => {
  const earlier = nodes.find(({ version }) => version === 1);
  if (earlier === undefined || report.found === undefined || report.found.code.startsWith('JOURNAL_')) return report;
  return { ...report, notes: [...report.notes, `${earlier.files[0]}: ${mayHaveChanged(cluster.system)}.`] };
};

/** Replicas with a higher limit or a larger heap may have completed a call that the audit has aborted. */
const withDoubt = (report: AuditReport, hasAborted: boolean): AuditReport => {
  if (!hasAborted || report.found === undefined) return report;
  const doubt = `The audit aborted a call of the service, which the replicas may have completed, and then found ${report.found.code}.`;
  return { ...report, found: undefined, open: [doubt] };
};

const exitCodeOf = (report: AuditReport, history: HistoryAnswer): ExitCode => {
  if (report.found !== undefined || history.violation !== undefined) return exitCodes.violation;
  return report.open.length + history.open.length > 0 ? exitCodes.inconclusive : exitCodes.ok;
};

const audit = async (paths: readonly string[], flags: AuditFlags): Promise<void> => {
  const json = flags.json === true;
  const journals = findJournals(paths);
  if (E.isLeft(journals)) {
    if (journals.left.tag === 'mistakes') throw new UsageError(...journals.left.sentences);
    alone(journals.left.violation, json);
    return;
  }
  const running = await open(paths, flags, journals);
  if (running === undefined) return;
  let interrupted = false;
  onInterrupt(() => {
    interrupted = true;
  });
  const abortsBefore = toolAborts();
  const progress = await run(running, flags, () => interrupted);
  const report = withCaveat(withDoubt(running.conclude(), toolAborts() > abortsBefore), journals.right);
  const { seconds, cpuSeconds } = progress;
  const history = auditHistory(
    flags.history === undefined ? journals.right.histories : [flags.history],
    report.requests,
  );
  tell(report, history, seconds);
  const { nodes: rows, open: notKnown, found: first, notes, ...counts } = report;
  const replay = `ironkeel audit ${paths.join(' ')}`;
  const found = [
    ...(first === undefined ? [] : [{ ...first, trace: [first.shown], replay }]),
    ...(history.violation === undefined ? [] : [{ ...history.violation, replay }]),
  ];
  const exitCode = exitCodeOf(report, history);
  const fields = {
    ...counts,
    seconds,
    cpuSeconds,
    eventsPerSecond: Math.round(report.events / seconds),
    peakMemoryBytes: process.resourceUsage().maxRSS * 1024,
    violations: found.length,
    found,
    notKnown: [...notKnown, ...history.open],
    notes,
    history: history.answer,
    historyOperations: history.operations,
    rows,
  };
  conclude({
    command: 'audit',
    exitCode: interrupted && exitCode === exitCodes.ok ? exitCodes.interrupted : exitCode,
    json,
    fields,
  });
};

/** Adds `audit` to the command line. */
export const registerAudit = (program: Command): void => {
  program
    .command('audit')
    .description(
      'Check a real cluster against its protocol and spec, using the journals that serve --journal wrote. Exits with 1 on a violation, and with 4 if the result is inconclusive.',
    )
    .argument('<journal...>', 'the journals of all nodes of one cluster, or directories that contain them')
    .option('--every <n>', 'steps between cluster-wide checks', wholeFlag('--every', 1), 1_000)
    .option(
      '--history <file>',
      'client history to check for linearizability (default: *.history.json in the journal directories)',
    )
    .option('--follow', 'keep reading while the nodes run, until Ctrl-C')
    .option('--idle <seconds>', 'with --follow: stop after this long without new records', wholeFlag('--idle', 1))
    .option('--system <module>', systemHelp)
    .option('--json', 'print one JSON object as the last line')
    .action(audit);
};
