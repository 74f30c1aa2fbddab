/** Mutants of a built-in system. An item is an index into a list that each worker derives from its own build. */
import { existsSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { exitCodes, UsageError } from '../../../platform/outcome.js';
import type { Kind, Plan, Report } from '../../../tools/campaign/kind.js';
import { plants } from '../../plants/plants.js';
import { digestOfNamed, localName, mutantsScript } from '../local-code.js';

/** Which mutants, and how each one is simulated. */
export interface MutantSettings {
  readonly system: string;
  readonly count: number;
  readonly seed: number;
  readonly runs: number;
  readonly steps: number;
}

/** `by` is the check that reported the mutant, and empty if it survived. */
type Verdict = Readonly<Record<'place' | 'old' | 'instead' | 'by', string>>;

interface Script {
  readonly drawMutants: (settings: MutantSettings) => readonly unknown[];
  readonly openJudge: (settings: MutantSettings) => Promise<(index: number) => Promise<Verdict>>;
}

const loadScript = async (): Promise<Script> => {
  if (!existsSync(mutantsScript))
    throw new UsageError('Mutants need a source checkout of Ironkeel, so run this command in one, after npm ci.');
  return (await import(pathToFileURL(mutantsScript).href)) as Script;
};

/** Counts the mutants. A small system may have fewer than were asked for. */
export const planMutants = async (settings: MutantSettings): Promise<Plan> => {
  const { system, seed } = settings;
  if (!Object.hasOwn(plants, system))
    throw new UsageError(`There are no mutants of "${system}": choose from ${Object.keys(plants).join(', ')}.`);
  const items = (await loadScript()).drawMutants(settings).length;
  const modules = { 'scripts/mutants': digestOfNamed(mutantsScript) };
  return { kind: 'mutants', settings, items, modules, summary: `${items} mutants of ${system} from seed ${seed}` };
};

const reportOf = ({ system, seed }: MutantSettings, mutants: readonly Verdict[]): Report => {
  const survivors = mutants.filter(({ by }) => by === '');
  const caught = mutants.length - survivors.length;
  for (const { place, old, instead } of survivors) process.stdout.write(`survived: ${place}: ${old} -> ${instead}\n`);
  process.stdout.write(`${system}: ${caught} of ${mutants.length} mutants caught, ${survivors.length} survived\n`);
  return {
    exitCode: survivors.length === 0 ? exitCodes.ok : exitCodes.violation,
    fields: { system, seed, caught, survived: survivors.length, mutants },
  };
};

/** Mutants. */
export const mutantsKind: Kind<MutantSettings, Verdict> = {
  unit: 'mutants',
  preparatoryItems: 0,
  startsProcesses: true,
  label: ({ seed }, item) => `mutant ${item + 1} of seed ${seed}`,
  replay: ({ system, seed, runs, steps }, item) =>
    `npm run campaign:mutants -- ${system} --count ${item + 1} --seed ${seed} --runs ${runs} --steps ${steps}`,
  open: async (settings) => {
    const judge = await (await loadScript()).openJudge({ ...settings, system: localName({}, settings.system) });
    return async (item) => ({ value: await judge(item) });
  },
  tally: (settings) => {
    const verdicts: Verdict[] = [];
    return { add: (_, verdict) => verdicts.push(verdict), report: () => reportOf(settings, verdicts) };
  },
};
