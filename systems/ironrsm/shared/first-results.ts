/** When a new cluster's service waits for a leader to turn on the confirmation of its results. */
import { confirmedVersion } from '../../../src/spec/result-history.js';
import type { Configuration } from './configuration.js';

/** The parts of a replica's executed state that decide it. */
interface Executed {
  readonly version: number;
  readonly app: unknown;
  readonly hasServed: boolean;
}

/** Nodes admit no request meanwhile, so only ticks can make the followers suspect a leader that has failed. */
export const awaitsConfirmation = (
  { app: application, parameters }: Pick<Configuration, 'app' | 'parameters'>,
  { version, app, hasServed }: Executed,
): boolean =>
  !hasServed &&
  version >= (application.historySince ?? confirmedVersion) &&
  application.historyOf !== undefined &&
  application.historyOf(app) === undefined &&
  application.effects?.areLogged(app) !== true &&
  Reflect.get(parameters, 'confirmResults') !== 0;
