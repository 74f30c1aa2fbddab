/** The rows that `ironkeel plants` reports, one per hunt. */

import { kindOf, type Plant, type PlantKind } from '../../../checks/plants/plant.js';
import type { Tier } from '../../../checks/simulator/run-result.js';
import { table } from '../../../define/tools/table.js';
import { checkName } from '../../../refinement/check-kind.js';
import type { Verdict } from '../../../tools/campaign/plants/hunts.js';
import type { LocatedPlant } from '../../../tools/campaign/plants/located-plant.js';

/** One hunt for one plant. */
export interface Row {
  readonly system: string;
  readonly id: string;
  readonly title: string;
  readonly kind: PlantKind;
  readonly expected: string;
  /** The seed that was replayed or recorded, or the first seed of the search. */
  readonly seed: number;
  /** The result of replaying the recorded seed, or `none` if no seed was replayed. */
  readonly replay: 'caught' | 'missed' | 'none';
  readonly searched: boolean;
  /** The search missed the bug with drawn checks, and was repeated with every check. */
  readonly neededThorough?: boolean;
  /** A bug was caught by a named check, a control stayed green, or a check fault was noticed. */
  readonly asExpected: boolean;
  readonly caughtBy: string;
  readonly rule: string;
  readonly runs: number;
  readonly steps: number;
  readonly stoppedBeforeRelease: boolean | undefined;
  readonly seconds: number;
  /** Only with `--defaults`: the CPU time of the search, and the tier of the run that caught the bug. */
  readonly cpuSeconds?: number;
  readonly tier?: Tier;
}

const expectation = (plant: Plant): string => {
  const checks = plant.checks.join(' or ');
  return plant.breaks === undefined ? checks || 'nothing' : `${plant.breaks} without ${checks}`;
};

const caughtBy = ({ answer }: Verdict): string => {
  if ('failure' in answer) return `FAILED: ${answer.failure}`;
  return answer.found?.check ?? (answer.selfTestFailed ? 'canary' : 'nothing');
};

/** The row for a final verdict. `replayed` is the verdict of the recorded seed, if one was replayed. */
export const rowOf = (
  { system, plant }: LocatedPlant,
  verdict: Verdict,
  replayed: Verdict | undefined,
  searched: boolean,
  elapsedMs: number,
): Row => {
  const result = 'failure' in verdict.answer ? undefined : verdict.answer;
  return {
    system,
    id: plant.id,
    title: plant.title,
    kind: kindOf(plant),
    expected: expectation(plant),
    seed: verdict.seed,
    replay: replayed === undefined ? 'none' : replayed.asExpected ? 'caught' : 'missed',
    searched,
    neededThorough: verdict.neededThorough === true,
    asExpected: verdict.asExpected,
    caughtBy: caughtBy(verdict),
    rule: result?.found?.rule ?? '',
    runs: result?.runs ?? 0,
    steps: result?.steps ?? 0,
    stoppedBeforeRelease: result?.found?.stoppedBeforeRelease,
    seconds: Math.round(elapsedMs / 100) / 10,
  };
};

/** The row for a search with default settings. */
export const defaultsRowOf = (located: LocatedPlant, verdict: Verdict, elapsedMs: number): Row => {
  const { cpuSeconds = 0, found } = 'failure' in verdict.answer ? {} : verdict.answer;
  return {
    ...rowOf(located, verdict, undefined, true, elapsedMs),
    cpuSeconds: Math.round(cpuSeconds * 10) / 10,
    ...(found && { tier: found.scope.tier ?? 'full' }),
  };
};

const how = ({ replay, searched, neededThorough, cpuSeconds, tier }: Row): string => {
  if (cpuSeconds !== undefined) return `${tier === undefined ? 'gave up' : `${tier} run`} after ${cpuSeconds} CPU s`;
  const search = neededThorough === true ? 'searched again with every check' : 'searched';
  if (replay === 'missed') return searched ? `replay missed, ${search}` : 'replay missed';
  if (replay === 'caught') return 'replayed';
  return searched ? search : 'not run';
};

/** JSON keeps the codes of the checks. */
const inWords = (text: string): string =>
  text === 'canary' ? "the checkers' self-test" : text.replace(/\b[A-Z]+\b/g, checkName);

const status = (row: Row): string => (row.asExpected ? 'ok' : 'FAILED');

/** The line that announces a finished hunt. */
export const progressLine = (row: Row): string =>
  `${row.id} ${status(row)} (${inWords(row.caughtBy)}, ${how(row)}, ${row.seconds} s)`;

/** The table of all hunts. */
export const rowsTable = (rows: readonly Row[]): string =>
  table(
    ['id', 'bug', 'expected', 'caught by', 'rule', 'how', 'seed', 'runs', 'steps', 'stopped before sending', 's', ''],
    rows.map((row) => [
      row.id,
      row.title,
      inWords(row.expected),
      inWords(row.caughtBy),
      row.rule,
      how(row),
      String(row.seed),
      String(row.runs),
      String(row.steps),
      row.stoppedBeforeRelease === undefined ? '' : row.stoppedBeforeRelease ? 'yes' : 'NO',
      row.seconds.toFixed(1),
      status(row),
    ]),
  );
