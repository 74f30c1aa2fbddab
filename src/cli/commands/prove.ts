/** `ironkeel prove`: proves a service, a TLA+ module, or the modules that a system declares. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import type { Command } from 'commander';
import { systemNamed } from '../../cluster/registry/systems.js';
import type { System } from '../../define/define-system.js';
import { refusalWords } from '../../host/directories.js';
import { isSystemError } from '../../host/disk.js';
import { isSpecPath } from '../../operations/config/cluster-file.js';
import { conclude, exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { printableLines } from '../../platform/text/printable.js';
import type { TlaObligation, TlaProofOptions, TlaProofResult } from '../../tla/prove/api.js';
import { HeldReport } from '../output/held-report.js';
import { ProgressLine } from '../output/progress.js';
import { checkInferFlags, inferLemmas } from './prove/infer.js';
import { proveIfService } from './prove/service.js';

const claimFlags = ['invariant', 'spec', 'safety', 'refines', 'liveness', 'assume'] as const;

interface ProveFlags extends Partial<Record<(typeof claimFlags)[number], string>> {
  readonly library?: readonly string[];
  readonly translate?: boolean;
  readonly stored?: boolean;
  readonly safetyOnly?: boolean;
  readonly effort: number;
  readonly timeLimit?: number;
  readonly all?: boolean;
  readonly infer?: boolean;
  readonly write?: boolean;
  readonly seed?: number;
  readonly action?: readonly string[];
  readonly conjunct?: readonly string[];
  readonly cache: string | false;
  readonly solver?: string;
  readonly dump?: string;
  readonly traces: string;
  readonly json?: boolean;
}

type Job = TlaProofOptions & { readonly path: string; readonly monitor?: System['monitoredModule'] };

/** From worst to best. A system's result is the worst among its modules. */
const outcomes = [
  ['counterexample', exitCodes.violation],
  ['refused', exitCodes.usage],
  ['unknown', exitCodes.inconclusive],
  ['proved', exitCodes.ok],
] as const;

type ModuleResult = Pick<TlaProofResult, 'result' | 'reason'>;

const jobsFor = async (subject: string, flags: ProveFlags): Promise<Job[]> => {
  checkInferFlags(subject, flags);
  const defaults = flags.infer
    ? { invariant: 'TypeOK', ...(flags.invariant === undefined && { safety: 'Safety' }) }
    : {};
  const { invariant, spec, safety, refines, liveness, assume } = { ...defaults, ...flags };
  if (isSpecPath(subject)) {
    if (invariant === undefined)
      throw new UsageError(
        "A proof needs an inductive invariant. Find one with --infer, or name it, as in --invariant 'TypeOK /\\ Inv'.",
      );
    const { action: actions, conjunct: conjuncts } = flags;
    return [{ path: subject, invariant, spec, safety, refines, liveness, assume, actions, conjuncts }];
  }
  const misplaced = ([...claimFlags, 'action', 'conjunct'] as const).find((name) => flags[name] !== undefined);
  if (misplaced !== undefined) throw new UsageError(`--${misplaced} applies only to a .tla file. Remove it.`);
  const system = await systemNamed(subject);
  const modules = (await system.proofs?.()) ?? [];
  const monitors = system.monitoredModules ?? [];
  const isOf = (path: string, { name }: { readonly name: string }): boolean => basename(path) === `${name}.tla`;
  // A monitor runs the behavior `Spec`, so a proof about another one says nothing about it.
  const unproved = monitors.find(
    (one) => !modules.some(({ path, spec = 'Spec' }) => isOf(path, one) && spec === 'Spec'),
  );
  if (unproved !== undefined)
    throw new UsageError(
      `${subject} has a monitor of ${unproved.name}.tla, but no proof of its Spec. Add one to "proofs".`,
    );
  if (modules.length === 0) throw new UsageError(`${subject} declares no proved module. See docs/prove-a-protocol.md.`);
  return modules.map((module) => ({
    ...module,
    monitor: monitors.find((one) => isOf(module.path, one)),
    path: relative('.', module.path),
  }));
};

/** Prints the results of one action, with a line for each kind of result. */
const printAction = (obligations: readonly TlaObligation[], { say }: HeldReport): void => {
  if (obligations[0]?.isLiveness) {
    for (const { result, conjunct, at } of obligations)
      say(`  Liveness: ${result === 'proved' ? 'ok' : result}: ${conjunct} (${basename(at)})`);
    return;
  }
  for (const [result] of outcomes.toReversed()) {
    const names = obligations
      .filter((obligation) => obligation.result === result)
      .map(({ kind, conjunct }) => (kind === 'refinement' ? `abstract ${conjunct}` : conjunct));
    if (names.length > 0)
      say(`  ${obligations[0]?.action}: ${result === 'proved' ? 'ok' : result}: ${names.join(', ')}`);
  }
};

/** Returns the file's path. A failure is only reported, because the verdict stands without the file. */
const saveTrace = (directory: string, module: string, itf: string, { say }: HeldReport): string | undefined => {
  const path = join(directory, `${basename(module, '.tla')}.itf.json`);
  try {
    mkdirSync(directory, { recursive: true });
    writeFileSync(path, itf);
  } catch (error) {
    if (!isSystemError(error)) throw error;
    say(`warning: ${path} cannot be written: ${refusalWords(error)}. Choose another directory with --traces.`);
    return undefined;
  }
  say(`View it with: ironkeel view ${path}`);
  return path;
};

const proveModule = async (path: string, options: TlaProofOptions, report: HeldReport): Promise<TlaProofResult> => {
  const { proveTla } = await import('../../tla/prove/prove.js');
  const progress = new ProgressLine();
  const pending: TlaObligation[] = [];
  const flush = (): void => {
    progress.clear();
    printAction(pending.splice(0), report);
  };
  const proof = await proveTla(path, {
    ...options,
    onProgress: (obligation, done, total) => {
      if (pending[0]?.action !== obligation.action || obligation.isLiveness) flush();
      pending.push(obligation);
      progress.show(() => `${done} of ${total} obligations`, { done, total });
    },
  });
  flush();
  return proof;
};

const run = async (
  { path, monitor, ...options }: Job,
  flags: ProveFlags,
  report: HeldReport,
): Promise<ModuleResult> => {
  const { say } = report;
  say(path);
  const { text, counterexample, ...proof } = flags.infer
    ? await inferLemmas(path, options, flags)
    : await proveModule(path, options, report);
  if (proof.result === 'refused') {
    process.stderr.write(`ironkeel: ${printableLines(proof.reason ?? '')}\n`);
    for (const warning of proof.warnings) say(`warning: ${warning}`);
  } else say(text);
  const trace = counterexample && saveTrace(flags.traces, path, counterexample.itf, report);
  // The check comes last, so that an author can work on a proof without compiling each attempt.
  const { staleMonitorOf } = await import('../../tla/monitor/stale.js');
  const stale = proof.result === 'proved' ? staleMonitorOf(path, options.libraries ?? [], monitor) : undefined;
  if (stale !== undefined) process.stderr.write(`ironkeel: ${printableLines(stale)}\n`);
  const fields = {
    file: path,
    ...proof,
    ...(stale !== undefined && { result: 'refused' as const, reason: stale }),
    counterexample: counterexample && { ...counterexample, itf: undefined, trace },
  };
  return fields;
};

/** Names the claims of a module whose result is `unknown`. */
const inconclusiveLine = (
  { path, invariant, safety, refines, liveness }: Job,
  { reason = '' }: ModuleResult,
): string => {
  const claims = [invariant, safety, refines, liveness].flatMap((claim) => claim?.replace(/\s+/g, ' ') ?? []);
  return `INCONCLUSIVE: no complete proof of ${claims.join(', ')} in ${path}: ${reason.split('\n')[0]}`;
};

const prove = async (subject: string, flags: ProveFlags, command: Command): Promise<void> => {
  const given = command.options.filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli');
  const givenNames = given.map((option) => option.name());
  if (await proveIfService(subject, flags, givenNames)) return;
  const { translate, stored, effort, all, solver, timeLimit = Number.POSITIVE_INFINITY } = flags;
  const endMs = performance.now() + timeLimit * 1000;
  const jobs = await jobsFor(subject, flags);
  const modules: ModuleResult[] = [];
  const report = new HeldReport();
  let doubt: string | undefined;
  for (const job of jobs) {
    const libraries = [...(job.libraries ?? []), ...(flags.library ?? [])];
    const dump = flags.dump && jobs.length > 1 ? join(flags.dump, basename(job.path, '.tla')) : flags.dump;
    const timeLimitMs = endMs - performance.now();
    const safetyOnly = job.safetyOnly ?? flags.safetyOnly;
    const cache = flags.cache || undefined;
    const options = { libraries, translate, stored, safetyOnly, effort, all, solver, dump, cache, timeLimitMs };
    const proof = await run({ ...job, ...options }, flags, report).catch((error: unknown) => {
      report.end();
      throw error;
    });
    modules.push(proof);
    if (proof.result === 'unknown') doubt ??= inconclusiveLine(job, proof);
  }
  const [result, exitCode] = outcomes.find(([name]) => modules.some((module) => module.result === name)) ?? outcomes[2];
  report.end(result === 'unknown' ? doubt : undefined);
  const fields = isSpecPath(subject) ? { ...modules[0] } : { system: subject, result, modules };
  conclude({ command: 'prove', exitCode, json: flags.json === true, fields });
};

/** A second value would silently replace the first, and the user would believe that both were proved. */
const once =
  (flag: string) =>
  (value: string, earlier: string | undefined): string => {
    if (earlier !== undefined) throw new UsageError(`${flag} is given twice. Join the two formulas with /\\.`);
    return value;
  };

const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

/** Adds `prove` to the command line. */
export const registerProve = (program: Command): void => {
  program
    .command('prove')
    .description("Prove a service's claims from its code, or safety and liveness of a TLA+ module.")
    .argument('<subject>', "a service's module, a .tla file, or a system that declares proved modules")
    .option('--infer', 'find the lemmas that make --invariant and --safety inductive (default: TypeOK and Safety)')
    .option('--write', 'with --infer, add the proved lemmas to the module')
    .option('--seed <n>', 'with --infer or a service, the seed of the search (default: 1)', wholeFlag('--seed', 0))
    .option(
      '--invariant <expr>',
      'the inductive invariant; with --infer, the type invariant and your own lemmas',
      once('--invariant'),
    )
    .option('--spec <expr>', 'the spec, with an initial predicate and an action (default: Spec)', once('--spec'))
    .option('--safety <expr>', 'a state predicate that the invariant must imply', once('--safety'))
    .option('--refines <expr>', 'an abstract spec that the spec must refine', once('--refines'))
    .option('--safety-only', 'leave the fairness of --refines, which cannot be proved, out of the claim')
    .option('--liveness <expr>', 'liveness claims with their proofs, as By(claim, steps)', once('--liveness'))
    .option('--assume <expr>', 'a further assumption about the constants', once('--assume'))
    .option('--library <dir>', 'a directory with other modules (repeatable)', repeated)
    .option('--translate', 'prove only the PlusCal algorithm, and ignore the translation in the file')
    .option('--stored', 'prove only the translation in the file, and ignore the PlusCal algorithm')
    .option('--all', 'go on after a failure, and give a result for every action and conjunct')
    .option('--action <name>', 'decide only this action, which is no proof (repeatable)', repeated)
    .option('--conjunct <name>', 'decide only this conjunct, which is no proof (repeatable)', repeated)
    .option('--cache <dir>', 'directory that keeps proved goals between runs', '.ironkeel/proof-cache')
    .option('--no-cache', 'repeat every query')
    .option('--effort <n>', "multiply the solver's resource limit", wholeFlag('--effort', 1, 1000), 1)
    .option(
      '--time-limit <seconds>',
      'give up after this long (default for a service: 240)',
      wholeFlag('--time-limit', 1),
    )
    .option('--solver <command>', 'an installed z3 or cvc5 (default: the package z3-solver)')
    .option('--dump <dir>', 'write every query to this directory as SMT-LIB')
    .option('--traces <dir>', 'directory for a counterexample in the ITF format', '.ironkeel/proofs')
    .option('--json', 'print one JSON object as the last line')
    .action(prove);
};
