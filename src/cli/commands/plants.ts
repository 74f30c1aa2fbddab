/** `ironkeel plants`: injects each known bug in turn, and reports which check caught it. */

import { type Command, Option } from 'commander';
import { kindOf, type PlantKind } from '../../checks/plants/plant.js';
import { type Conclusion, conclude, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { findSeed, replay, search, searchWithDefaults, type Verdict } from '../../tools/campaign/plants/hunts.js';
import type { LocatedPlant } from '../../tools/campaign/plants/located-plant.js';
import { digestOf, hasChanged, readSeeds, recordedSeedOf, writeSeeds } from '../../tools/campaign/plants/seeds.js';
import { withJunit } from '../output/junit.js';
import { ProgressLine } from '../output/progress.js';
import { locatedPlants, plants } from '../plants/plants.js';
import { loadTimeDefault, runEverywhere } from './plants/everywhere.js';
import { inParallel } from './plants/in-parallel.js';
import { listPlants } from './plants/list.js';
import { defaultsRowOf, progressLine, type Row, rowOf, rowsTable } from './plants/rows.js';

/** The flags of `plants`. */
export interface PlantsFlags {
  readonly only: string | undefined;
  readonly list?: boolean | undefined;
  readonly seeds: number;
  readonly seed: number;
  readonly record: boolean | undefined;
  readonly replayOnly: boolean | undefined;
  readonly traces?: boolean | undefined;
  readonly changed: boolean | undefined;
  readonly thorough?: boolean | undefined;
  readonly defaults?: boolean | undefined;
  readonly cpuLimit?: number | undefined;
  readonly jobs: number;
  readonly json: boolean | undefined;
  readonly everywhere: boolean | undefined;
  readonly seconds: number;
  readonly patience: number;
}

/** The distance between the first seeds of two searches for one plant, so that they share no seed. */
export const seedStride = 1_000_000;

const cpuLimitDefault = 45;

const plantsOfSystem = async (system: string): Promise<readonly LocatedPlant[]> => {
  const located = await locatedPlants(system);
  if (located !== undefined) return located;
  throw new UsageError(
    `There are no plants (injected bugs) for "${system}": choose from ${Object.keys(plants).join(', ')}, or write a plants file beside your system's module.`,
  );
};

/** The plants that the flags select, of one system or of all. */
export const chosen = async (
  system: string | undefined,
  flags: Partial<PlantsFlags>,
): Promise<readonly LocatedPlant[]> => {
  const systems = system === undefined ? Object.keys(plants) : [system];
  const all = (await Promise.all(systems.map(plantsOfSystem))).flat();
  if (all.length === 0) throw new UsageError(`The plants file of ${system} lists no plants.`);
  const exists = (id: string): boolean => all.some(({ plant }) => plant.id === id);
  const ids = flags.only !== undefined && exists(flags.only) ? [flags.only] : flags.only?.split(',');
  const unknown = ids?.find((id) => !exists(id));
  if (unknown !== undefined)
    throw new UsageError(`There is no plant (injected bug) "${unknown}"; \`ironkeel plants --list\` lists all.`);
  const named = all.filter(
    ({ plant }) => (ids?.includes(plant.id) ?? true) && (flags.defaults !== true || kindOf(plant) === 'bug'),
  );
  if (named.length === 0)
    throw new UsageError('--defaults searches only for bugs. Run controls and check faults without it.');
  if (flags.record !== true && flags.replayOnly !== true && flags.changed !== true) return named;
  const seeded = named.filter(({ plant }) => kindOf(plant) !== 'control');
  if (seeded.length === 0)
    throw new UsageError('A control has no recorded seed: run it without --record, --replay-only and --changed.');
  return flags.changed === true ? seeded.filter(hasChanged) : seeded;
};

/** Stores the seed at once, so that an interrupted recording keeps its progress. Drops entries of removed plants. */
const store = (located: LocatedPlant, digest: string, { replayed }: Verdict): void => {
  if (replayed === undefined) return;
  const { plant, seedsFile, siblingIds } = located;
  const seeds = new Map([...readSeeds(seedsFile)].filter(([id]) => siblingIds.includes(id)));
  writeSeeds(
    seedsFile,
    seeds.set(plant.id, { seed: replayed.seed, steps: replayed.steps, scope: replayed.scope, digest }),
  );
};

const noSeed = (seed: number): Verdict => ({ asExpected: false, answer: { failure: 'no seed is recorded' }, seed });

/** Replays the recorded seed unless `isFresh`, and searches from `seed` on if that does not catch the plant. */
export const huntFor = async (
  located: LocatedPlant,
  seed: number,
  isFresh: boolean,
  flags: Partial<PlantsFlags>,
): Promise<Row> => {
  const begunMs = performance.now();
  if (flags.defaults === true) {
    const verdict = await searchWithDefaults(located, seed, flags.cpuLimit ?? cpuLimitDefault);
    return defaultsRowOf(located, verdict, performance.now() - begunMs);
  }
  // Taken before the runs: a file that is edited meanwhile must count as changed.
  const digest = digestOf(located);
  const recorded = isFresh || kindOf(located.plant) === 'control' ? undefined : recordedSeedOf(located);
  const replayed = recorded && (await replay(located, recorded, flags.traces));
  const searches = replayed?.asExpected !== true && flags.replayOnly !== true;
  const find = (): Promise<Verdict> =>
    flags.record === true ? findSeed(located, seed) : search(located, seed, flags.thorough);
  const verdict = searches ? await find() : (replayed ?? noSeed(seed));
  if (flags.record === true) store(located, digest, verdict);
  return rowOf(located, verdict, replayed, searches, performance.now() - begunMs);
};

/** The command that records new seeds for the rows whose recorded ones missed. */
const advice = (rows: readonly Row[], system: string | undefined, flags: Partial<PlantsFlags>): string => {
  const isStale = (row: Row): boolean => row.replay === 'missed' || (flags.replayOnly === true && !row.asExpected);
  const ids = rows.filter(isStale).map(({ id }) => id);
  // With --traces, a seed may have caught its plant and failed only for its trace.
  if (ids.length === 0 || flags.record === true || flags.traces === true) return '';
  const command = ['ironkeel plants', system, '--record --only', ids.join(',')].filter(Boolean).join(' ');
  return `No recorded seed catches ${ids.join(', ')}. Record again with: ${command}\n`;
};

/** Prints the rows, and returns the exit code and the JSON fields. */
export const report = (
  rows: readonly Row[],
  system: string | undefined,
  flags: Partial<PlantsFlags>,
): Pick<Conclusion, 'exitCode' | 'fields'> => {
  const count = (kind: PlantKind, good?: boolean): number =>
    rows.filter((row) => row.kind === kind && (good === undefined || row.asExpected === good)).length;
  const fields = {
    planted: count('bug'),
    caught: count('bug', true),
    controls: count('control'),
    falseAlarms: count('control', false),
    checkFaults: count('check fault'),
    noticed: count('check fault', true),
    replayed: rows.filter((row) => row.replay === 'caught').length,
    missed: rows.filter((row) => row.replay === 'missed').length,
    rows,
  };
  const lines = [
    rows.length === 0 ? 'No plant has changed since its seed was recorded.' : rowsTable(rows),
    `${fields.caught} of ${fields.planted} bugs caught, ${fields.falseAlarms} false alarms in ${fields.controls} controls, ${fields.noticed} of ${fields.checkFaults} checker faults detected`,
  ];
  process.stdout.write(`${lines.join('\n')}\n${advice(rows, system, flags)}`);
  const exitCode = rows.every((row) => row.asExpected) ? exitCodes.ok : exitCodes.violation;
  return { exitCode, fields };
};

const runPlants = async (system: string | undefined, flags: PlantsFlags, command: Command): Promise<void> => {
  if (flags.cpuLimit !== undefined && flags.defaults !== true) throw new UsageError('--cpu-limit needs --defaults.');
  if (flags.traces === true && flags.replayOnly !== true) throw new UsageError('--traces needs --replay-only.');
  const some = await chosen(system, flags);
  if (flags.list === true) return listPlants(some, flags);
  if (flags.everywhere === true)
    return runEverywhere(
      some.map((located) => [located.system, located.plant]),
      flags,
    );
  const isFresh = ['seed', 'seeds'].some((name) => command.getOptionValueSource(name) === 'cli');
  const jobs = some.flatMap((located) =>
    Array.from({ length: flags.seeds }, (_, i) => () => huntFor(located, flags.seed + i * seedStride, isFresh, flags)),
  );
  const line = new ProgressLine();
  let done = 0;
  const rows = await inParallel(jobs, flags.jobs, (row) => {
    line.clear();
    process.stderr.write(`${progressLine(row)}\n`);
    done++;
    line.show(() => `${done} of ${jobs.length} plants`, { done, total: jobs.length });
  });
  line.clear();
  conclude({ command: 'plants', json: flags.json === true, ...report(rows, system, flags) });
};

/** Adds `plants` to the command line. */
export const registerPlants = (program: Command): void => {
  const command = program
    .command('plants [system]')
    .description(
      'Test the checks with injected bugs. Injects each known bug (a plant) in turn, and verifies that the expected check catches it.',
    )
    .addOption(
      new Option('--list', 'describe the selected plants without running them').conflicts([
        'record',
        'replayOnly',
        'seed',
        'seeds',
        'thorough',
        'junit',
      ]),
    )
    .option('--only <id>', 'only this plant, or several separated by commas')
    .addOption(
      new Option(
        '--changed',
        'only plants that changed, or whose patched files or simulator did, since their seed was recorded',
      ),
    )
    .addOption(
      new Option('--record', 'write a catching seed for each plant to plant-seeds.json').conflicts([
        'seeds',
        'everywhere',
      ]),
    )
    .addOption(
      new Option('--replay-only', 'fail instead of searching if a recorded seed misses').conflicts([
        'seed',
        'seeds',
        'everywhere',
      ]),
    )
    .option('--traces', 'with --replay-only: also fail if a violation has no trace that replays')
    .option('--seeds <n>', 'ignore recorded seeds, and search n times per plant', wholeFlag('--seeds', 1, 1000), 1)
    .option('--seed <n>', 'ignore recorded seeds, and search from this seed', wholeFlag('--seed', 0), 1)
    .option('--thorough', 'make every expensive check in every run of a search')
    .addOption(
      new Option(
        '--defaults',
        'search for each bug as plain simulate would, without the search settings that its plant declares, and report the CPU time',
      ).conflicts(['record', 'replayOnly', 'thorough', 'everywhere']),
    )
    .option(
      '--cpu-limit <s>',
      `with --defaults: CPU seconds for each bug (default: ${cpuLimitDefault})`,
      wholeFlag('--cpu-limit', 1),
    )
    .option('--jobs <n>', 'plants to run at the same time', wholeFlag('--jobs', 1, 256), 2)
    .option('--everywhere', 'inject each host bug into every node of a real cluster, which must keep serving')
    .option(
      '--seconds <n>',
      'with --everywhere: the duration of the load on each cluster',
      wholeFlag('--seconds', 1, 600),
      loadTimeDefault.seconds,
    )
    .option(
      '--patience <n>',
      'with --everywhere: additional seconds of load while the bug has not been triggered',
      wholeFlag('--patience', 0, 3600),
      loadTimeDefault.patience,
    )
    .option('--json', 'print one JSON object as the last line')
    .action(runPlants);
  withJunit(command);
};
