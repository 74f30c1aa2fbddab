/** `ironkeel plants --everywhere`: injects a host bug into all nodes, and checks that the cluster keeps serving. */
import { isOfHostAlone, type Plant } from '../../../checks/plants/plant.js';
import { table } from '../../../define/tools/table.js';
import { conclude, type ExitCode, exitCodes, UsageError } from '../../../platform/outcome.js';
import { type EverywhereRow, type LoadTime, plantEverywhere } from '../../plants/everywhere/everywhere.js';
import { inParallel } from './in-parallel.js';

/** The default duration of the load on each cluster. */
export const loadTimeDefault: LoadTime = { seconds: 6, patience: 240 };

interface EverywhereFlags extends LoadTime {
  readonly jobs: number;
  readonly json: boolean | undefined;
}

const isBroken = ({ history, lost, stopped }: EverywhereRow): boolean =>
  stopped !== undefined || history === 'not' || lost > 0;

const hasShown = ({ understudies, history }: EverywhereRow): boolean => understudies > 0 && history === 'linearizable';

const verdict = (row: EverywhereRow): string =>
  row.stopped ?? (isBroken(row) ? 'FAILED' : hasShown(row) ? 'ok' : 'not shown');

const shown = (rows: readonly EverywhereRow[]): string =>
  table(
    ['id', 'bug', 'protocol took over on', 'first after', 'last after', 'answered', 'history', 'lost', 's', ''],
    rows.map((r) => [
      ...[r.id, r.title, `${r.understudies} of ${r.nodes}`, String(r.firstAfter ?? ''), String(r.lastAfter ?? '')],
      ...[String(r.answered), r.history, String(r.lost), r.seconds.toFixed(1), verdict(r)],
    ]),
  );

/** Runs one cluster for each plant that changes only host code. */
export const runEverywhere = async (
  plants: readonly (readonly [string, Plant])[],
  { seconds, patience, jobs: width, json }: EverywhereFlags,
): Promise<void> => {
  const some = plants.filter(([, plant]) => isOfHostAlone(plant));
  if (some.length === 0)
    throw new UsageError('--everywhere needs a plant that changes only host code, and this plant does not.');
  const jobs = some.map(
    ([system, plant]) =>
      () =>
        plantEverywhere(system, plant, { seconds, patience }),
  );
  const rows = await inParallel(jobs, width, (row) =>
    process.stderr.write(`${row.id} ${verdict(row)} (${row.seconds} s)\n`),
  );
  const count = (is: (row: EverywhereRow) => boolean): number => rows.filter(is).length;
  const fields = { planted: rows.length, shown: count(hasShown), broken: count(isBroken), rows };
  process.stdout.write(
    `${shown(rows)}\n${fields.shown} of ${fields.planted} bugs were triggered; ${fields.broken} clusters stopped or gave a wrong reply\n`,
  );
  const unbroken = fields.shown === fields.planted ? exitCodes.ok : exitCodes.inconclusive;
  const exitCode: ExitCode = fields.broken > 0 ? exitCodes.violation : unbroken;
  conclude({ command: 'plants', exitCode, json: json === true, fields });
};
