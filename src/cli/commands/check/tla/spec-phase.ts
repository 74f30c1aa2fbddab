/** The model checking of `ironkeel check` for a TLA+ or PlusCal spec, with the `.cfg` file beside it. */

import { withSpecErrors } from '../../../../registry/deployed.js';
import { UsageError } from '../../../../system/tools/outcome.js';
import { PreparedSpec } from '../../../../tla/model/check.js';
import { headlineOf, traceLines } from '../../../../tla/model/report.js';
import { violationJson } from '../../explore/tla/output.js';
import { preparedWithin } from '../../explore/tla/run.js';
import { searchPhase } from '../model-phase.js';
import { type Phase, workClock } from '../phase.js';

/** Parsing a spec and computing its initial states may take this long, besides the time of the search. */
const prepareSeconds = 30;

/** Explores the spec at `path`. Throws a `UsageError` for a mistake in it. */
export const specPhase = (path: string, timeLimitMs: number, isAlone: boolean): Promise<Phase> =>
  withSpecErrors(path, async (): Promise<Phase> => {
    const warnings: string[] = [];
    // Nodes run the algorithm, so a stale translation in the file must not be checked in its place.
    const options = { translate: !isAlone, warn: (line: string) => warnings.push(line) };
    const replay = `ironkeel explore ${path}${isAlone ? '' : ' --translate'}`;
    const prepared = preparedWithin(() => new PreparedSpec(path, options), prepareSeconds + timeLimitMs / 1000);
    if (prepared === 'interrupted') process.emit('SIGINT');
    if (typeof prepared === 'string') {
      const doubts = [`the initial states were not computed in time; run ${replay}`];
      return { name: 'model checker', extent: '0 states', doubts, fields: { distinct: 0, complete: false } };
    }
    const result = await prepared.explore({ timeLimitMs, nowMs: workClock() });
    const stored = prepared.spec.storedTranslations.map(
      (name) =>
        `the PlusCal algorithm of ${name}: only the translation in the file was checked (${replay} --translate)`,
    );
    warnings.push(...prepared.spec.warnings, ...(result.warnings ?? []), ...stored);
    const phase = searchPhase({ ...result, warnings }, replay, isAlone);
    const [found] = result.found;
    if (found === undefined) return result.fault === undefined ? phase : { ...phase, error: [result.fault] };
    const [headline = '', ...lines] = [...headlineOf(found), ...traceLines(found)];
    if (found.code === 'EVALUATION_ERROR') throw new UsageError([headline, ...lines].join('\n  '));
    return { ...phase, finding: { found: violationJson(found, replay), headline, lines } };
  });
