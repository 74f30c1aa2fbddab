/** The model checking of `ironkeel check` for a TLA+ or PlusCal spec, with the `.cfg` file beside it. */

import { withSpecErrors } from '../../../../cluster/registry/deployed.js';
import { UsageError } from '../../../../platform/outcome.js';
import { PreparedSpec } from '../../../../tla/model/check.js';
import { headlineOf, traceLines } from '../../../../tla/model/report.js';
import { violationJson } from '../../explore/tla/output.js';
import { preparedWithin } from '../../explore/tla/run.js';
import { searchPhase } from '../model-phase.js';
import { type Phase, workClock } from '../phase.js';

/** Parsing a spec and computing its initial states may take this long, besides the time of the search. */
const prepareSeconds = 30;

/** Explores the spec at `path`. Throws a `UsageError` for a mistake in it. */
export const specPhase = (path: string, timeLimitMs: number, isAlone: boolean, safetyOnly: boolean): Promise<Phase> =>
  withSpecErrors(path, async (): Promise<Phase> => {
    // Nodes run the algorithm, so a translation in the file does not matter to them.
    const options = { translate: !isAlone, safetyOnly };
    const replay = `ironkeel explore ${path}${isAlone ? '' : ' --translate'}${safetyOnly ? ' --safety-only' : ''}`;
    const prepared = preparedWithin(() => new PreparedSpec(path, options), prepareSeconds + timeLimitMs / 1000);
    if (prepared === 'interrupted') process.emit('SIGINT');
    if (typeof prepared === 'string') {
      const doubts = [`the initial states were not computed in time; run ${replay}`];
      return { name: 'model checker', extent: '0 states', doubts, fields: { distinct: 0, complete: false } };
    }
    const result = await prepared.explore({ timeLimitMs, nowMs: workClock() });
    const phase = searchPhase(result, replay, { isAlone, needsEveryProperty: !safetyOnly });
    const [found] = result.found;
    if (found === undefined) return result.fault === undefined ? phase : { ...phase, error: [result.fault] };
    const warnings = (result.warnings ?? []).map((warning) => `warning: ${warning}`);
    const [headline = '', ...lines] = [...headlineOf(found), ...traceLines(found), ...warnings];
    if (found.code === 'EVALUATION_ERROR') throw new UsageError([headline, ...lines].join('\n  '));
    return { ...phase, finding: { found: violationJson(found, replay), headline, lines } };
  });
