/** The flags shared by all commands that run a simulation campaign. */

import type { Command } from 'commander';
import type { Shard } from '../../../checks/simulator/campaign/campaign.js';
import { fullRunsMin } from '../../../checks/simulator/campaign/mix.js';
import type { Simulation } from '../../../checks/simulator/campaign/simulation.js';
import { type AnyFaultName, allFaultNames, selectedFaults } from '../../../checks/simulator/faults/faults.js';
import { allFaultsOf, safeFaults } from '../../../checks/simulator/faults/faults-of-network.js';
import type { Mutation } from '../../../checks/simulator/guidance/mutation.js';
import type { RunOptions } from '../../../checks/simulator/run-result.js';
import type { Claims } from '../../../checks/simulator/simulated-system.js';
import { currentSimulatorVersion, versionFlagsOf } from '../../../checks/simulator/simulator-version.js';
import { stepMsMaxDefault } from '../../../checks/simulator/watchdog.js';
import { UsageError, wholeFlag } from '../../../platform/outcome.js';
import { networkNames, networks } from '../../../protocol/network.js';
import { faultLabel } from '../../output/labels.js';
import { type FaultFlags, faultFlagsOf } from './fault-flags.js';
import { linkFlag, linkHelp, linkText } from './link-flag.js';
import { mutationFlagOf, mutationsIn } from './mutation-flag.js';
import { type SystemOptionFlags, systemOptionFlags } from './system-options.js';
import { runsDefault, type TierFlags, tierFlag } from './tier-flag.js';

/** The parsed flags of a campaign. */
export interface CampaignFlags extends SystemOptionFlags, FaultFlags, TierFlags {
  readonly seed: number | undefined;
  /** By default, all faults under which the system claims to be safe. */
  readonly faults?: readonly AnyFaultName[] | undefined;
  readonly network?: readonly AnyFaultName[] | undefined;
  readonly nodes: number | undefined;
  readonly simulatedMs?: number | undefined;
  readonly rate?: number | undefined;
  readonly link?: RunOptions['link'];
  readonly shard?: Shard | undefined;
  readonly jobs?: number | undefined;
  readonly timeLimit?: number | undefined;
  /** In seconds. */
  readonly stepLimit?: number | undefined;
  readonly checkDeterminism?: boolean | undefined;
  readonly everyCrashPoint?: boolean | undefined;
  readonly guidance?: boolean | undefined;
  readonly mutations?: readonly Mutation[] | undefined;
  readonly holdVersion?: number | undefined;
  readonly simulatorVersion?: number | undefined;
}

const faultList = (text: string): readonly AnyFaultName[] => {
  if (text === 'all') return allFaultNames;
  if (text === 'none') return [];
  const isFault = (name: string): name is AnyFaultName => (allFaultNames as readonly string[]).includes(name);
  return text.split(',').map((name) => {
    if (isFault(name)) return name;
    throw new UsageError(
      `Unknown fault "${name}" in --faults. Choose from ${allFaultNames.join(', ')}, or use all or none.`,
    );
  });
};

const networkFaults = (text: string): readonly AnyFaultName[] => {
  const network = networks.find(({ name }) => name === text);
  if (network !== undefined) return allFaultsOf(network);
  throw new UsageError(`Unknown network "${text}" in --network. Choose from ${networkNames.join(', ')}.`);
};

/** Parses `--shard I/N`. I may count from 0 or from 1, because N/N is the same as 0/N. */
export const shardFlag = (text: string): Shard => {
  const [, index, count] = (/^(\d{1,6})\/(\d{1,6})$/.exec(text) ?? []).map(Number);
  if (index !== undefined && count !== undefined && count >= 1 && index <= count)
    return { index: index % count, count };
  throw new UsageError(`--shard takes I/N, the I-th of N parts, such as 1/4, not "${text}".`);
};

/** Host steps of a run before the faults heal. */
export const stepsFor = ({ steps, simulatedMs }: CampaignFlags): number =>
  steps ?? (simulatedMs === undefined ? 1000 : Number.MAX_SAFE_INTEGER);

/** Whether a campaign is guided. Shards are not, because together they must run exactly the seeds of the whole. */
export const isGuided = ({ guidance, thorough, shard, mutations, tier, link }: CampaignFlags): boolean =>
  link === undefined &&
  tier !== 'light' &&
  guidance !== false &&
  thorough !== true &&
  shard === undefined &&
  mutations === undefined;

/** The faults that `--faults` or `--network` selects, or else those that the system tolerates; none with `--link`. */
export const faultsFor = ({ faults, network, link }: CampaignFlags, claims: Claims): readonly AnyFaultName[] => {
  if (faults !== undefined && network !== undefined)
    throw new UsageError('--faults cannot be combined with --network, which also selects the faults.');
  const withinClockBound = network?.filter((fault) => fault !== 'jump' || claims.clocks === undefined);
  return faults ?? withinClockBound ?? (link === undefined ? safeFaults(claims, allFaultNames) : []);
};

/** Whether a campaign adds runs on links. Their bounds hold for the current host code and the default workload. */
export const addsLinkRuns = (flags: CampaignFlags, run: RunOptions, { drawsBulk }: Simulation): boolean => {
  const { faults, network, holdVersion, simulatorVersion } = flags;
  const isDefault = [faults, network, holdVersion, simulatorVersion, run.triggers].every(
    (value) => value === undefined,
  );
  return drawsBulk === true && isDefault && systemOptionFlags(run).length === 0;
};

/** The flags in which the unguided runs of a campaign differ. */
export const seedFlags = ({ seed, steps, tier, link }: RunOptions): string =>
  `--seed ${seed} --runs 1 --steps ${steps}${tier === 'light' ? ' --tier light' : ''}${link ? ` --link ${linkText(link)}` : ''}`;

/** The flags that reproduce `run`. `--faults` is omitted if it has its default value. */
export const sameRun = (run: RunOptions, { claims, protocolVersion }: Simulation): string => {
  const { simulatedMs, nodes, rate } = run;
  const faults = selectedFaults(run);
  const usual = faults.join() === (run.link === undefined ? safeFaults(claims, allFaultNames).join() : '');
  return [
    seedFlags(run),
    ...(usual ? [] : [`--faults ${faults.join(',') || 'none'}`]),
    ...(nodes === undefined ? [] : [`--nodes ${nodes}`]),
    ...(simulatedMs === undefined ? [] : [`--simulated-ms ${simulatedMs}`]),
    ...(rate === undefined ? [] : [`--rate ${rate}`]),
    versionFlagsOf(run, protocolVersion),
    ...(run.everyCrashPoint === true ? ['--every-crash-point'] : []),
    ...faultFlagsOf(run),
    ...systemOptionFlags(run),
    ...mutationFlagOf(run.mutations),
  ].join(' ');
};

/** Collects the values of a flag that may be repeated. */
export const repeated = (text: string, earlier: readonly string[] = []): readonly string[] => [...earlier, text];

/** Adds the flags to a command. */
export const withCampaignFlags = (command: Command): Command =>
  command
    .option('--seed <n>', 'first seed (default: random)', wholeFlag('--seed', 0))
    .option(
      '--runs <n>',
      `number of seeds to run (default: ${runsDefault.mixed}, or ${runsDefault.full} if all runs are full, or ${runsDefault.link} with --link)`,
      wholeFlag('--runs', 1),
    )
    .option(
      '--tier <tier>',
      `light: fast runs with dense faults, without transport and disk; full: the whole node (default: a mix, with at least ${fullRunsMin} full runs)`,
      tierFlag,
    )
    .option(
      '--steps <n>',
      'host steps per run before the faults heal (default: 1000, or 250 to 800 in a light run)',
      wholeFlag('--steps', 1),
    )
    .option(
      '--simulated-ms <n>',
      'heal the faults after this much simulated time, unless --steps is reached first',
      wholeFlag('--simulated-ms', 1),
    )
    .option(
      '--faults <list>',
      `comma-separated faults to inject: ${allFaultNames.map(faultLabel).join(', ')}; or all, or none (default: those that the system claims to tolerate)`,
      faultList,
    )
    .option('--network <name>', `inject the faults of a network model: ${networkNames.join(', ')}`, networkFaults)
    .option(
      '--strength <[fault=]n>',
      'inject a fault, or all selected faults, in every run at strength n (by default, each seed picks 0.1 to 1; 0 is off); may be repeated',
      repeated,
    )
    .option(
      '--trigger <fault:event[@chance]>',
      'inject a fault into a node just after an action, a goal or a sync, as in isolate:commit@0.2. The faults are isolate, restart, power and crash; may be repeated',
      repeated,
    )
    .option('--link <settings>', linkHelp, linkFlag)
    .option('--nodes <n>', 'cluster size (default: random)', wholeFlag('--nodes', 1, 9))
    .option('--rate <n>', 'client requests per simulated second', wholeFlag('--rate', 1, 1_000_000))
    .option('--option <name=value>', 'set a simulation option that the system declares; may be repeated', repeated)
    .option('--changes', 'short for --option changes: add, remove and replace members throughout')
    .option('--hand-overs', 'short for --option handOvers: leaders transfer leadership periodically')
    .option('--hold-version <n>', 'do not switch to a protocol version above n', wholeFlag('--hold-version', 1))
    .option(
      '--simulator-version <n>',
      'the simulator that found the seed; warns if it is not this one',
      wholeFlag('--simulator-version', 1, currentSimulatorVersion),
    )
    .option('--shard <i/n>', 'run the i-th of n parts of the seeds', shardFlag)
    .option('--jobs <n>', 'worker threads (default: one per core)', wholeFlag('--jobs', 1, 256))
    .option('--time-limit <s>', 'stop after this many seconds, with exit code 4', wholeFlag('--time-limit', 1))
    .option(
      '--step-limit <s>',
      `treat a step that runs for this many seconds as an infinite loop (default: ${stepMsMaxDefault / 1000})`,
      wholeFlag('--step-limit', 1, 86_400),
    )
    .option('--thorough', 'run plain seeds with every expensive check, and always run the self-tests of the checkers')
    .option('--no-guidance', 'run plain seeds only, instead of mutating the runs that reached something rare')
    .option(
      '--mutations <list>',
      'repeat a mutated run: STEP:SEED pairs, as a guided simulation prints them',
      mutationsIn,
    )
    .option('--every-crash-point', 'test crash recovery at every disk operation instead of a sample')
    .option('--check-determinism', 'run every seed twice, and compare the traces');
