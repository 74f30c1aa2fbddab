import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readTextFile } from '../../platform/text/file.js';
import { fileKinds } from '../../platform/text/limits.js';
import { TextError } from '../../platform/text/text-error.js';
import { optionalModules, standardModules } from '../library/modules.js';
import type { BuiltInModule } from '../library/native.js';
import type { Weakenings } from '../pluscal/program/weaken.js';
import { findAlgorithm } from '../pluscal/syntax/find.js';
import { parseModule, parseModuleNamed } from '../syntax/module.js';
import { Source, TlaError } from '../syntax/source.js';
import type { Module, Name } from '../syntax/tree.js';
import { type TranslationUse, withAlgorithm } from './algorithm.js';
import { aboutFairness, aboutLabels } from './stored-translations.js';

/** Throws a `TlaError` if the file cannot be read as text. */
export const readSource = (path: string): Source => {
  try {
    return new Source(path, readTextFile(path, fileKinds.tla).text);
  } catch (error) {
    if (!(error instanceof TextError)) throw error;
    throw new TlaError(undefined, error.in(path));
  }
};

export class ModuleFiles {
  /** The module that is checked. */
  readonly root: Module;
  /** The modules whose stored translation is used instead of their PlusCal algorithm. */
  readonly storedTranslations: string[] = [];
  /** One warning for each algorithm that got labels because its stored translation has them. */
  readonly flagWarnings: string[] = [];
  /** For a check that fails: one sentence for each algorithm that has less fairness than its stored translation. */
  readonly fairnessHints: string[] = [];
  /** Whether the module that the weakenings name has been read. */
  isWeakened = false;
  /** Whether a module with a Modular PlusCal algorithm has been read. */
  isModular = false;
  readonly #weakenings: Weakenings | undefined;
  readonly #source: Source;
  readonly #libraries: readonly string[];
  readonly #use: TranslationUse;
  readonly #supplements = new Map<string, Module | undefined>();
  readonly #found = new Map<string, Module | BuiltInModule>();

  constructor(source: Source, libraries: readonly string[], use: TranslationUse = 'keep', weakenings?: Weakenings) {
    this.#weakenings = weakenings;
    this.#use = use;
    this.#source = source;
    this.#libraries = libraries;
    this.root = this.#withAlgorithm(parseModule(source));
    if (!standardModules.has(this.root.name.text)) this.#found.set(this.root.name.text, this.root);
  }

  /** Looks among the standard modules, beside the spec, among the other built-in modules, and in the libraries. */
  find(name: Name): Module | BuiltInModule {
    const { text } = name;
    const directories = [dirname(this.#source.path), ...this.#libraries];
    const module = this.#lookUp(text);
    if (module === undefined)
      throw new TlaError(
        name.span,
        `the module ${text} is not built in, and there is no ${text}.tla in ${directories.join(' or ')}; name its directory with --library`,
      );
    return module;
  }

  /** The file in a library that may define more operators than the built-in Community Module of its name. */
  supplementOf(name: string): Module | undefined {
    const { natives, text } = optionalModules.get(name) ?? {};
    if ((natives ?? text) === undefined) return undefined;
    if (!this.#supplements.has(name)) this.#supplements.set(name, this.#read(name, this.#libraries));
    return this.#supplements.get(name);
  }

  /** The spec's own modules, in the order in which TLC reads them: extended modules come before instantiated ones. */
  inReadingOrder(): ReadonlySet<Module> {
    const modules = new Set<Module>();
    const add = (module: Module | BuiltInModule | undefined): void => {
      if (module === undefined || !('units' in module) || modules.has(module)) return;
      modules.add(module);
      for (const { text } of module.extends) add(this.#lookUp(text));
    };
    add(this.root);
    for (const module of modules) for (const name of module.instantiated) add(this.#lookUp(name));
    return modules;
  }

  #lookUp(name: string): Module | BuiltInModule | undefined {
    const module =
      this.#found.get(name) ??
      standardModules.get(name) ??
      this.#read(name, [dirname(this.#source.path)]) ??
      this.#inSameFile(name) ??
      optionalModules.get(name) ??
      this.#read(name, this.#libraries);
    if (module !== undefined) this.#found.set(name, module);
    return module;
  }

  #withAlgorithm(module: Module): Module {
    const weakenings = this.#weakenings?.module === module.name.text ? this.#weakenings : undefined;
    const translated = withAlgorithm(module, this.#use, weakenings);
    this.isWeakened ||= weakenings !== undefined && translated !== module;
    if (translated === module && findAlgorithm(module) !== undefined) this.storedTranslations.push(module.name.text);
    const { addsLabels = false, fairness = [] } = translated.translatorFlags ?? {};
    if (addsLabels) this.flagWarnings.push(aboutLabels(module.name.text));
    if (fairness.length > 0) this.fairnessHints.push(aboutFairness(module.name.text, fairness));
    this.isModular ||= findAlgorithm(module)?.isModular === true;
    return translated;
  }

  #inSameFile(name: string): Module | undefined {
    const module = parseModuleNamed(this.#source, name);
    return module === undefined ? undefined : this.#withAlgorithm(module);
  }

  #read(name: string, directories: readonly string[]): Module | undefined {
    const path = directories.map((directory) => join(directory, `${name}.tla`)).find((file) => existsSync(file));
    if (path === undefined) return undefined;
    const module = parseModule(readSource(path));
    if (module.name.text !== name)
      throw new TlaError(
        module.name.span,
        `found the module ${module.name.text}; expected ${name}, as the file is named`,
      );
    return this.#withAlgorithm(module);
  }
}
