/** `ironkeel prove` for the module of a service. */
import { serviceNamed, subjectNamed } from '../../../cluster/registry/subject.js';
import { conclude, exitCodes, UsageError } from '../../../platform/outcome.js';
import { printableLines } from '../../../platform/text/printable.js';
import { isModulePath } from '../../../services/modules/modules.js';

export interface ServiceFlags {
  readonly effort: number;
  readonly timeLimit?: number;
  readonly seed?: number;
  readonly json?: boolean;
}

const serviceFlags = ['effort', 'time-limit', 'seed', 'json'];

const exitCodeOf = {
  proved: exitCodes.ok,
  counterexample: exitCodes.violation,
  refused: exitCodes.usage,
  unknown: exitCodes.inconclusive,
} as const;

/** Returns false, and does nothing, unless `subject` names a service. `given` has the flags on the command line. */
export const proveIfService = async (
  subject: string,
  flags: ServiceFlags,
  given: readonly string[],
): Promise<boolean> => {
  if (!isModulePath(subject) || subject.endsWith('.tla')) return false;
  // The prover notes the built-in functions before the user's module can replace one.
  const [{ proveService }, { reportOf }] = await Promise.all([
    import('../../../prover/prove.js'),
    import('../../../prover/report.js'),
  ]);
  // A module may export a system beside its service. A proof of that system's protocol says nothing about the service.
  const api = (await serviceNamed(subject)) ?? (await serviceNamed((await subjectNamed(subject)).application));
  if (api === undefined) return false;
  const misplaced = given.find((name) => !serviceFlags.includes(name));
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} does not apply to a service. Remove it.`);
  const { effort, seed, timeLimit, json = false } = flags;
  // The proof blocks the event loop, so a handler would not see Ctrl-C before its end.
  const handlers = process.listeners('SIGINT');
  process.removeAllListeners('SIGINT');
  const proof = await proveService(api, { effort, seed, timeLimitMs: timeLimit && timeLimit * 1000 }).finally(() => {
    for (const handler of handlers) process.on('SIGINT', handler);
  });
  process.stdout.write(`${printableLines(reportOf(proof).join('\n'))}\n`);
  conclude({ command: 'prove', exitCode: exitCodeOf[proof.result], json, fields: { file: subject, ...proof } });
  return true;
};
