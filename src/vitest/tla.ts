/** Checks a TLA+ or PlusCal spec in a test. */
import { printableLines } from '../platform/text/printable.js';
import type { TlaCheckOptions, TlaCheckResult } from '../tla/check-file.js';
import type { TlaProofOptions, TlaProofResult } from '../tla/prove/api.js';

/** The options of `expectTla`. */
export interface TlaExpectation extends TlaCheckOptions {
  /** The name of the property that must be violated, or a code such as `DEADLOCK`. By default nothing may be. */
  readonly violates?: string;
  /** The number of distinct states that the search must find. */
  readonly distinct?: number;
}

const printWarnings = (path: string, warnings: readonly string[] = []): void => {
  for (const warning of warnings) console.warn(printableLines(`${path}: warning: ${warning}`));
};

/** Checks the spec in the file `path`, and prints its warnings. It rejects with the counterexample, or at a limit. */
export const expectTla = async (
  path: string,
  { violates, distinct, ...options }: TlaExpectation = {},
): Promise<TlaCheckResult> => {
  const { checkTla } = await import('../tla/check-file.js');
  const result = await checkTla(path, options);
  printWarnings(path, result.warnings);
  const unexpected = result.violations.find(({ code, rule }) => violates !== rule && violates !== code);
  if (unexpected !== undefined) throw new Error(`${path}: ${unexpected.text}`);
  if (result.violations.length === 0 && !result.complete)
    throw new Error(
      `${path}: the search stopped after ${result.distinct} states; raise the limit, or use smaller constants`,
    );
  if (result.violations.length === 0 && violates !== undefined)
    throw new Error(`${path}: found no violation; expected one of ${violates}`);
  if (distinct !== undefined && result.distinct !== distinct)
    throw new Error(`${path}: found ${result.distinct} distinct states; expected ${distinct}`);
  return result;
};

/** Proves a claim about the module in the file `path`. It rejects with the report unless the result is `proved`. */
export const expectProved = async (path: string, options: TlaProofOptions): Promise<TlaProofResult> => {
  const { proveTla } = await import('../tla/prove/prove.js');
  const proof = await proveTla(path, options);
  if (proof.result !== 'proved') throw new Error(`${path} is not proved.\n${proof.text}`);
  printWarnings(path, proof.warnings);
  return proof;
};
