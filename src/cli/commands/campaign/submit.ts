import { randomBytes } from 'node:crypto';
import { Command, Option } from 'commander';
import { systemArgumentHelp } from '../../../cluster/registry/systems.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../../platform/outcome.js';
import { networkNames } from '../../../protocol/network.js';
import { stepMsMaxDefault } from '../../../refinement/ends-within.js';
import { buildDigest } from '../../../tools/campaign/digests.js';
import type { Plan } from '../../../tools/campaign/kind.js';
import { withQueue } from '../../../tools/campaign/open-queue.js';
import { type Campaign, campaignFormat, isCampaignName } from '../../../tools/campaign/records.js';
import type { ServerFlags } from '../../../tools/campaign/server-settings.js';
import type { MutantSettings } from '../../campaign/kinds/mutants.js';
import type { WalkFlags } from '../../campaign/kinds/walks.js';
import type { PlantsFlags } from '../plants.js';
import { registerSimulate, type SimulateFlags } from '../simulate.js';

interface SubmitFlags extends ServerFlags {
  readonly name?: string;
  readonly batch: number;
  readonly ackWait: number;
  readonly jobLimit: number;
  readonly json?: boolean | undefined;
}

/** The server keeps an index entry in memory for every result. */
const jobsMax = 1_000_000;

/** Flags of `simulate` that concern one machine, or one process's view of all seeds. */
const localFlags = ['--jobs', '--shard', '--time-limit', '--out', '--junit', '--json', '--no-guidance', '--mutations'];

const nameFlag = (text: string): string => {
  if (isCampaignName(text)) return text;
  throw new UsageError(`--name takes up to 64 letters, digits, underscores and hyphens, not "${text}".`);
};

const submit = async ({ summary, ...plan }: Plan, flags: SubmitFlags): Promise<void> => {
  const id = randomBytes(8).toString('hex');
  const { name = `${plan.kind}-${id.slice(0, 6)}`, batch } = flags;
  const jobs = Math.ceil(plan.items / batch);
  if (jobs > jobsMax + 1)
    throw new UsageError(`A campaign holds at most ${jobsMax} jobs, so raise --batch or submit several campaigns.`);
  const campaign: Campaign = {
    format: campaignFormat,
    name,
    id,
    submittedAt: new Date().toISOString(),
    build: buildDigest(),
    ...plan,
    batch,
    ackWaitMs: flags.ackWait * 1000,
    itemMsMax: flags.jobLimit * 1000,
    status: 'submitting',
    lastItem: plan.items - 1,
  };
  await withQueue(flags, async (queue) => {
    if (flags.streamReplicas === undefined && (await queue.lacksReplicas()))
      process.stderr.write(
        'warning: The loss of one NATS server would stop this campaign. With three servers up, pass --stream-replicas 3.\n',
      );
    await queue.submit(campaign);
  });
  process.stdout.write(`submitted campaign ${name}: ${summary}\n`);
  const fields = { campaign: name, kind: plan.kind, jobs, build: campaign.build };
  conclude({ command: 'campaign submit', exitCode: exitCodes.ok, json: flags.json === true, fields });
};

const withQueueFlags = (command: Command): Command =>
  command
    .option('--name <name>', "the campaign's name (default: random)", nameFlag)
    .option('--batch <n>', 'seeds, plants or mutants per job', wholeFlag('--batch', 1, 1000), 1)
    .option(
      '--ack-wait <s>',
      "deliver a job again after this long without its worker's heartbeat",
      wholeFlag('--ack-wait', 1, 3600),
      30,
    )
    .option(
      '--job-limit <s>',
      'treat a seed, plant or mutant that runs for this long as a crash',
      wholeFlag('--job-limit', 1, 604_800),
      7200,
    );

const seedsCommand = (parent: Command): Command => {
  const command = parent
    .command('simulate')
    .argument('<system>', systemArgumentHelp())
    .description('Queue simulation seeds. Like "ironkeel simulate", the campaign ends at the lowest seed that fails.');
  const local = new Command();
  registerSimulate(local);
  for (const option of local.commands.flatMap(({ options }) => options)) {
    // A worker always saves its counterexample.
    option.description = option.description.replace(/^with --out: /, '');
    if (!localFlags.includes(option.long ?? '')) command.addOption(option);
  }
  return command.action(async (system: string, flags: SimulateFlags & SubmitFlags) =>
    submit(await (await import('../../campaign/kinds/simulate.js')).planSeeds(system, flags), flags),
  );
};

const plantsCommand = (parent: Command): Command =>
  parent
    .command('plants')
    .argument('[system]', 'a built-in system or a module (default: all built-in systems)')
    .description('Queue plants (injected bugs), each of which the expected check must catch.')
    .option('--only <id>', 'only this plant, or several separated by commas')
    .option('--seeds <n>', 'ignore recorded seeds, and search n times per plant', wholeFlag('--seeds', 1, 1000))
    .option('--seed <n>', 'ignore recorded seeds, and search from this seed', wholeFlag('--seed', 0))
    .option('--thorough', 'make every expensive check in every run of a search')
    .action(async (system: string | undefined, flags: Partial<PlantsFlags> & SubmitFlags) =>
      submit(await (await import('../../campaign/kinds/plants.js')).planPlants(system, flags), flags),
    );

const mutantsCommand = (parent: Command): Command =>
  parent
    .command('mutants')
    .argument('<system>', 'a built-in system')
    .description('Queue mutants, which are small automatic changes of a system. This needs a source checkout.')
    .option('--count <n>', 'number of mutants', wholeFlag('--count', 1), 100)
    .option('--seed <n>', 'selects the mutants, and is the first seed of their runs', wholeFlag('--seed', 0), 1)
    .option('--runs <n>', 'simulation runs per mutant, at most', wholeFlag('--runs', 1), 40)
    .option('--steps <n>', 'host steps per run before the faults heal', wholeFlag('--steps', 1), 500)
    .action(async (system: string, flags: MutantSettings & SubmitFlags) => {
      const { count, seed, runs, steps } = flags;
      const { planMutants } = await import('../../campaign/kinds/mutants.js');
      await submit(await planMutants({ system, count, seed, runs, steps }), flags);
    });

const walksCommand = (parent: Command): Command =>
  parent
    .command('walks')
    .argument('<model>', 'a model of "ironkeel explore": its name, SYSTEM/MODEL, or a module path')
    .description('Queue random walks of a model. Each seed does what "ironkeel explore --random" does.')
    .option('--seed <n>', 'first seed (default: random)', wholeFlag('--seed', 0))
    .option('--runs <n>', 'number of seeds', wholeFlag('--runs', 1), 100)
    .option('--random <n>', 'random behaviors per seed', wholeFlag('--random', 1), 1000)
    .option('--steps <n>', 'steps per behavior', wholeFlag('--steps', 1), 200)
    .option('--size <n>', 'model size', wholeFlag('--size', 1))
    .option('--bound <n>', 'search bound', wholeFlag('--bound', 0))
    .option('--operations <n>', 'number of log positions or sessions', wholeFlag('--operations', 1))
    .option('--hosts', 'walk real host code instead of the protocol')
    .addOption(new Option('--network <name>', 'walk under this network model').choices(networkNames))
    .option('--property <text>', 'check only the properties whose names contain this text')
    .option('--safety-only', 'skip the liveness properties, which only a complete search decides')
    .option('--plant <bug>', 'inject a known protocol bug')
    .option(
      '--step-limit <s>',
      'treat model code that runs for this long as an infinite loop',
      wholeFlag('--step-limit', 1, 86_400),
      stepMsMaxDefault / 1000,
    )
    .action(async (model: string, flags: WalkFlags & SubmitFlags) =>
      submit(await (await import('../../campaign/kinds/walks.js')).planWalks(model, flags), flags),
    );

/** Adds `submit` to `campaign`. */
export const registerSubmit = (group: Command, withCommonFlags: (command: Command) => Command): void => {
  const parent = group.command('submit').description('Put a campaign in the queue, and print its name.');
  for (const add of [seedsCommand, plantsCommand, mutantsCommand, walksCommand])
    withCommonFlags(withQueueFlags(add(parent)));
};
