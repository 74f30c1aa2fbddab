/** `ironkeel prove --infer`: finds the lemmas of a module's inductive invariant, and may write them to the module. */
import { refusalWords } from '../../../host/directories.js';
import { isSystemError } from '../../../host/disk.js';
import { isSpecPath } from '../../../operations/config/cluster-file.js';
import { UsageError } from '../../../platform/outcome.js';
import type { TlaProofOptions } from '../../../tla/prove/api.js';
import type { InferResult } from '../../../tla/prove/infer/infer.js';
import { ProgressLine } from '../../output/progress.js';

interface InferFlags {
  readonly infer?: boolean;
  readonly write?: boolean;
  readonly seed?: number;
}

const otherFlags = ['refines', 'liveness', 'action', 'conjunct', 'all'] as const;

/** A search may take minutes, so a log gets a line now and then too. */
const logSeconds = 15;

/** Throws a `UsageError` for flags that do not go together. */
export const checkInferFlags = (
  subject: string,
  flags: InferFlags & Partial<Record<(typeof otherFlags)[number], unknown>>,
): void => {
  if (flags.infer !== true) {
    const stray = (['write', 'seed'] as const).find((name) => flags[name] !== undefined);
    if (stray !== undefined)
      throw new UsageError(`--${stray} applies only with --infer. Add --infer, or remove --${stray}.`);
    return;
  }
  if (!isSpecPath(subject))
    throw new UsageError(`--infer needs a .tla file, and ${subject} is none. Name the module's file.`);
  const other = otherFlags.find((name) => flags[name] !== undefined);
  if (other !== undefined)
    throw new UsageError(
      `--${other} does not go with --infer. Run --infer --write first, and then pass --${other} with the new invariant.`,
    );
};

/** Returns why the file is unchanged, if it is. */
const attemptWrite = (path: string, write: () => boolean): string | undefined => {
  try {
    return write() ? undefined : `${path} was changed during the search`;
  } catch (error) {
    if (!isSystemError(error)) throw error;
    return `${path} cannot be written: ${refusalWords(error)}`;
  }
};

/** With `--write`, a proof whose lemmas cannot be written is `refused`. */
export const inferLemmas = async (
  path: string,
  options: TlaProofOptions,
  flags: InferFlags,
): Promise<Omit<InferResult, 'write'>> => {
  const { inferInvariant } = await import('../../../tla/prove/infer/infer.js');
  const progress = new ProgressLine({ logSeconds });
  const { write, ...result } = await inferInvariant(path, {
    ...options,
    seed: flags.seed ?? 1,
    onProgress: (describe) => progress.show(describe),
  });
  progress.clear();
  if (write === undefined) return result;
  const obstacle = flags.write ? attemptWrite(path, write) : undefined;
  if (obstacle !== undefined) {
    const reason = [`${obstacle}. Paste these proved lemmas before its "====":`, ...result.lemmas].join('\n');
    return { ...result, result: 'refused', reason };
  }
  const title = flags.write ? `Added to ${path}` : 'Paste these at the end of the module, or pass --write';
  return { ...result, text: [`${title}:`, ...result.lemmas.map((line) => `  ${line}`), result.text].join('\n') };
};
