/** `ironkeel campaign`: simulation seeds, plants, mutants and random walks on many machines, through NATS JetStream. */

import { availableParallelism, hostname } from 'node:os';
import type { Command } from 'commander';
import { conclude, exitCodes, wholeFlag } from '../../platform/outcome.js';
import { printable } from '../../platform/text/printable.js';
import type { Queue } from '../../tools/campaign/nats/queue.js';
import { withQueue } from '../../tools/campaign/open-queue.js';
import type { ServerFlags } from '../../tools/campaign/server-settings.js';
import { Worker } from '../../tools/campaign/worker.js';
import { kindOf } from '../campaign/kinds/kinds.js';
import { LocalCode } from '../campaign/local-code.js';
import { withServerFlags } from '../campaign/server-flags.js';
import { Watcher } from '../campaign/watcher.js';
import { onInterrupt } from '../output/interrupt.js';
import { withJunit } from '../output/junit.js';
import { registerSubmit } from './campaign/submit.js';

interface Flags extends ServerFlags {
  readonly json?: boolean;
}

interface WorkFlags extends Flags {
  readonly module?: readonly string[];
  readonly jobs?: number;
}

interface WatchFlags extends Flags {
  readonly out: string;
  readonly results?: string;
  readonly timeLimit?: number;
}

/** How long a command that was asked to stop waits for a server that does not answer. */
const graceMs = 10_000;

const log = (line: string): void => {
  // On a terminal, the progress line may be in the way.
  process.stderr.write(`${process.stderr.isTTY ? '\r\x1b[K' : ''}${printable(line)}\n`);
};

/** Closing the connection ends the requests that would otherwise be repeated forever. */
const closeSoon = (queue: Queue): void => {
  setTimeout(() => void queue.close(), graceMs).unref();
};

const reportTimes = ({ times, runCpuMs }: Worker, cpu: NodeJS.CpuUsage, json: boolean): void => {
  const seconds = (ms: number): number => Math.round(ms) / 1000;
  const { jobs, runMs, queueMs } = times;
  const share =
    jobs === 0 ? '' : `; waiting for the queue took ${((100 * queueMs) / (runMs + queueMs)).toFixed(1)} % of the time`;
  process.stdout.write(`${jobs} jobs done${share}\n`);
  const fields = {
    jobs,
    runSeconds: seconds(runMs),
    queueSeconds: seconds(queueMs),
    runCpuSeconds: seconds(runCpuMs),
    queueCpuSeconds: seconds((cpu.user + cpu.system) / 1000),
  };
  conclude({ command: 'campaign work', exitCode: exitCodes.ok, json, fields });
};

const work = async (name: string | undefined, flags: WorkFlags): Promise<void> => {
  const code = new LocalCode(flags.module ?? [], kindOf);
  const jobs = flags.jobs ?? availableParallelism();
  const run = async (queue: Queue): Promise<void> => {
    const only = name === undefined ? undefined : await queue.campaign(name);
    const worker = new Worker(queue, code, { name: `${hostname()}/${process.pid}`, jobs, only, log });
    const stop = (): void => {
      worker.stop();
      closeSoon(queue);
    };
    onInterrupt(stop);
    process.on('SIGTERM', stop);
    if (only === undefined) log(`Waiting for campaigns of build ${code.build}.`);
    const cpu = process.cpuUsage();
    await worker.run().finally(() => process.off('SIGTERM', stop));
    reportTimes(worker, process.cpuUsage(cpu), flags.json === true);
  };
  await withQueue(flags, run, log);
};

const watch = async (name: string, flags: WatchFlags): Promise<void> => {
  const { out, results, timeLimit } = flags;
  const run = async (queue: Queue): Promise<void> => {
    const campaign = await queue.campaign(name);
    const signal = timeLimit === undefined ? new AbortController().signal : AbortSignal.timeout(timeLimit * 1000);
    signal.addEventListener('abort', () => closeSoon(queue));
    const watcher = new Watcher(queue, campaign, await kindOf(campaign), { out, results, signal });
    const { exitCode, fields } = await watcher.run();
    conclude({ command: 'campaign watch', exitCode, json: flags.json === true, fields });
  };
  await withQueue(flags, run, log);
};

const cancel = (name: string, flags: Flags & { readonly delete?: boolean }): Promise<void> =>
  withQueue(flags, async (queue) => {
    const campaign = await queue.campaign(name);
    await queue.end(campaign, 'cancelled');
    if (flags.delete === true) await queue.delete(campaign);
    const status = flags.delete === true ? 'deleted' : (await queue.campaign(name)).status;
    process.stdout.write(`campaign ${name} is ${status}\n`);
    const fields = { campaign: name, status };
    conclude({ command: 'campaign cancel', exitCode: exitCodes.ok, json: flags.json === true, fields });
  });

const withCommonFlags = (command: Command): Command =>
  withServerFlags(command).option('--json', 'print one JSON object as the last line');

/** Adds `campaign` to the command line. */
export const registerCampaign = (program: Command): void => {
  const group = program
    .command('campaign')
    .description(
      'Run simulations, injected bugs, mutants or random walks on many machines. The work goes through a NATS JetStream server.',
    );
  registerSubmit(group, withCommonFlags);
  withCommonFlags(
    group
      .command('work')
      .argument('[campaign]', 'work only on this campaign, and exit at its end (default: all, until SIGTERM)')
      .description('Run jobs from the queue. A worker takes only campaigns that were submitted from the same code.')
      .option(
        '--module <path>',
        'a system, application or model of your own that campaigns may use; may be repeated',
        (path: string, earlier: readonly string[] = []) => [...earlier, path],
      )
      .option('--jobs <n>', 'jobs at the same time (default: one per core)', wholeFlag('--jobs', 1, 256)),
  ).action(work);
  withJunit(
    withCommonFlags(
      group
        .command('watch')
        .argument('<campaign>', 'the name that submit printed')
        .description(
          'Wait for a campaign, and report its result. Exits with 1 on a violation, with 3 if a job crashed, and with 4 if the result is incomplete.',
        )
        .option('--out <dir>', 'directory for the counterexample', '.')
        .option('--results <file>', 'write every result to this file, as one line of JSON each')
        .option(
          '--time-limit <s>',
          'report what has arrived after this many seconds; the campaign continues',
          wholeFlag('--time-limit', 1, 2_000_000),
        ),
    ),
  ).action(watch);
  withCommonFlags(
    group
      .command('cancel')
      .argument('<campaign>', 'the name that submit printed')
      .description('Stop a campaign. Its results stay on the server unless you delete them.')
      .option('--delete', 'also delete the campaign, its results and its counterexamples'),
  ).action(cancel);
};
