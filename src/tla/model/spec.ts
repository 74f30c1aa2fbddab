/** Loads a spec with its configuration: parsed, linked and checked, and ready to be compiled. */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { Compiler } from '../compiler/compiler.js';
import type { Dependency } from '../library/native.js';
import { refuseAmbiguousLocals } from '../modules/algorithm.js';
import { dependenciesOf, termsUsedBy } from '../modules/dependencies.js';
import { Analysis, levelNames } from '../modules/facts.js';
import { ModuleFiles, readSource } from '../modules/files.js';
import { LinkedModules } from '../modules/link.js';
import { counted } from '../modules/references.js';
import { type TranslationOptions, translationUseOf } from '../modules/stored-translations.js';
import { callOf, type Term } from '../modules/terms.js';
import type { Weakenings } from '../pluscal/program/weaken.js';
import { Results } from '../runtime/results.js';
import { newRuntime, type RuntimeOptions } from '../runtime/runtime.js';
import { isStackOverflow, placeOf, Source, type Span, TlaError } from '../syntax/source.js';
import type { Name } from '../syntax/tree.js';
import { Atoms } from '../values/atoms.js';
import { type Config, type Override, parseConfig } from './config.js';
import { applyOverrides, operatorNamed } from './overrides.js';

export interface SpecOptions extends RuntimeOptions, TranslationOptions {
  /** The path of the configuration file. By default it is the spec's path with the extension `.cfg`. */
  readonly config?: string | undefined;
  /** The text of the configuration, instead of a file. */
  readonly configText?: string | undefined;
  /** False turns the deadlock check off, whatever the configuration says. */
  readonly deadlock?: boolean | undefined;
  /** Directories in which to look for other modules. */
  readonly libraries?: readonly string[] | undefined;
  /** Replaces mapping macros by weaker ones. */
  readonly weakenings?: Weakenings | undefined;
  /** How the spec will be checked, which `TLCGet("config")` reports: by this many threads, or by random walks. */
  readonly workers?: number | undefined;
  readonly walks?: { readonly count: number; readonly steps: number } | undefined;
}

export interface Spec {
  /** The name of the module. */
  readonly name: string;
  readonly config: Config;
  /** The texts of the configuration and of the spec's own modules. */
  readonly texts: readonly string[];
  readonly modules: LinkedModules;
  readonly analysis: Analysis;
  readonly compiler: Compiler;
  /** Whether the spec depends on the progress of its check, so that one thread must do all of it. */
  readonly isSequential: boolean;
  /** Whether random walks check it. They store no states, so a symmetry saves them nothing. */
  readonly isWalked: boolean;
  /** The modules whose stored translation is used instead of their PlusCal algorithm. */
  readonly storedTranslations: readonly string[];
  readonly flagWarnings: readonly string[];
  readonly fairnessHints: readonly string[];
}

const configSourceOf = (path: string, { config, configText }: SpecOptions): Source => {
  if (configText !== undefined) return new Source('the configuration', configText);
  const beside = `${path.replace(/\.tla$/i, '')}.cfg`;
  if (config === undefined && !existsSync(beside))
    throw new TlaError(
      undefined,
      `there is no configuration ${beside}; write one, such as "SPECIFICATION Spec", or name one with --config`,
    );
  return readSource(config ?? beside);
};

/** Values of constants that come from a program instead of the configuration. */
type GivenConstants = (atoms: Atoms) => readonly Override[];

const checkedTerms = (modules: LinkedModules, { sections }: Config): Term[] => [
  ...modules.assumptions,
  ...Object.values(sections)
    .flat()
    .map((name) => callOf(operatorNamed(modules, name), [], name.span)),
];

/** The ways in which a check may cover less than a user of TLC expects. */
const warningsAbout = (
  dependencies: ReadonlyMap<Dependency, Span>,
  atoms: Atoms,
  { env = {}, walks }: SpecOptions,
): string[] => {
  const [random, environment] = [dependencies.get('random'), dependencies.get('environment')];
  const warnings: string[] = [];
  if (random !== undefined && walks === undefined)
    warnings.push(
      `${placeOf(random)}: the search follows only one outcome of each random choice; vary --seed, or use \\E to check all`,
    );
  if (environment === undefined) return warnings;
  for (const name of atoms.texts)
    if (Object.hasOwn(process.env, name) && !Object.hasOwn(env, name))
      warnings.push(
        `${placeOf(environment)}: the environment variable ${name} is set, but IOEnv does not have it; pass it with --env ${name}`,
      );
  return warnings;
};

const link = (source: Source, options: SpecOptions, given: GivenConstants): Spec => {
  const files = new ModuleFiles(source, options.libraries ?? [], translationUseOf(options), options.weakenings);
  const atoms = new Atoms();
  const configSource = configSourceOf(source.path, options);
  const config = parseConfig(configSource, atoms);
  const modules = new LinkedModules(files, atoms);
  for (const { error, isOfVariable } of modules.hidings) if (isOfVariable || options.isLenient !== true) throw error;
  if (options.weakenings !== undefined && !files.isWeakened)
    throw new TlaError(
      files.root.name.span,
      `the deployment is for the algorithm in the module ${options.weakenings.module}, which this spec does not use; explore that module`,
    );
  const warnings = applyOverrides(modules, [...config.overrides, ...given(atoms)]);
  const analysis = new Analysis();
  for (const { scope } of modules.scopes)
    for (const meaning of scope.names.values())
      if (meaning.kind === 'operator' && !meaning.operator.span.source.isBuiltIn) analysis.ofBody(meaning.operator);
  const { variables, substitutedVariables } = modules;
  const { walks, workers = 1 } = options;
  const roots = checkedTerms(modules, config);
  refuseAmbiguousLocals(files.inReadingOrder(), termsUsedBy(roots));
  const dependencies = dependenciesOf(roots);
  warnings.push(...new Set(modules.warnings), ...warningsAbout(dependencies, atoms, options));
  for (const warning of warnings) options.warn?.(warning);
  const readsFiles = dependencies.has('files');
  // A walk that returns to a state must draw anew, or it would repeat its loop forever.
  const isSequential = readsFiles || dependencies.has('search') || (walks !== undefined && dependencies.has('random'));
  const needsLevel = isSequential || dependencies.has('level');
  const levelSlot = needsLevel && options.isLenient !== true ? modules.addHiddenVariable('TLCGet("level")') : undefined;
  // Modular PlusCal is checked as nodes run it: one mailbox holds replies of several kinds.
  const runtime = newRuntime(
    atoms,
    { ...options, isLenient: options.isLenient || files.isModular },
    dirname(source.path),
  );
  runtime.registers.config = {
    ...(walks === undefined ? { mode: 'bfs' } : { mode: 'simulate', traces: walks.count, depth: walks.steps }),
    worker: isSequential ? 1 : workers,
    deadlock: config.checksDeadlock && options.deadlock !== false,
    seed: String(runtime.seed),
  };
  const slotCount = variables.length + substitutedVariables.length;
  // A node's states do not recur, so it would only keep old ones alive.
  // A remembered result would also hide its reads of a log.
  const results = options.isLenient === true || readsFiles ? undefined : new Results();
  const compiler = new Compiler(analysis, runtime, variables, { slotCount, levelSlot, readsFiles, results });
  return {
    name: files.root.name.text,
    config: options.deadlock === false ? { ...config, checksDeadlock: false } : config,
    texts: [configSource.text, ...Array.from(files.inReadingOrder(), ({ name }) => name.span.source.text)],
    modules,
    analysis,
    compiler,
    isSequential,
    isWalked: walks !== undefined,
    storedTranslations: files.storedTranslations,
    flagWarnings: files.flagWarnings,
    fairnessHints: files.fairnessHints,
  };
};

/** Runs a pass that recurses over terms. A stack overflow in it becomes a `TlaError`. */
export const withinStack = <T>(pass: () => T): T => {
  try {
    return pass();
  } catch (error) {
    if (!isStackOverflow(error)) throw error;
    throw new TlaError(
      undefined,
      'an expression or a chain of definitions is nested too deeply to compile; simplify it',
    );
  }
};

/** Loads the module in a file, or in a `Source`. Throws a `TlaError`. */
export const loadSpec = (file: string | Source, options: SpecOptions = {}, given: GivenConstants = () => []): Spec =>
  withinStack(() => link(typeof file === 'string' ? readSource(file) : file, options, given));

/** The definition that a section of the configuration names. It must have no parameters, and at most this level. */
export const termNamed = ({ modules, analysis }: Spec, name: Name, levelMax: number): Term => {
  const operator = operatorNamed(modules, name);
  if (operator.parameters.length > 0)
    throw new TlaError(
      name.span,
      `${name.text} takes ${counted(operator.parameters.length)}; expected a definition without parameters`,
    );
  const term = callOf(operator, [], operator.span.source.isBuiltIn ? name.span : operator.span);
  const { level } = analysis.of(term);
  if (level > levelMax)
    throw new TlaError(name.span, `${name.text} is ${levelNames[level]}; expected at most ${levelNames[levelMax]}`);
  return term;
};
