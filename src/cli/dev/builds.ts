/** Turns a save into a build: a snapshot of the sources, and a process that has loaded it. */
import { rmSync, writeFileSync } from 'node:fs';
import { dirname, isAbsolute, join, relative } from 'node:path';
import { configText } from '../../cluster/registry/cluster-config.js';
import { UsageError } from '../../platform/outcome.js';
import { BuildProcess } from './build-process.js';
import { changedConfig, generatedConfig } from './config-text.js';
import type { BuildFacts } from './loaded-build.js';
import { LoadedFiles } from './loaded-files.js';
import type { Project } from './project.js';
import type { Scratch } from './scratch.js';
import { Snapshot } from './snapshot.js';
import { type Sources, settingsDigest } from './sources.js';

export interface Build extends BuildFacts {
  /** The configuration in the snapshot. */
  readonly configFile: string;
  /** A configuration for clients that works in any directory, if the project has none with the right addresses. */
  readonly clientConfig: string | undefined;
  /** A digest of the sources that are not code, such as the configuration. Only a restart takes a change of those. */
  readonly settings: string;
  readonly process: BuildProcess;
  discard(): Promise<void>;
}

/** A mistake in the cluster configuration itself, and not in the code that it names. */
export class ConfigMistake extends UsageError {}

export interface BuildSettings {
  readonly port?: number;
  readonly key?: string;
}

const loadMsMax = 60_000;

export class Builds {
  readonly loadedFiles = new LoadedFiles();
  readonly #project: Project;
  readonly #settings: BuildSettings;
  readonly #scratch: Scratch;
  readonly #print: (text: string) => void;
  #count = 0;
  #spare: BuildProcess | undefined;
  #loading: BuildProcess | undefined;

  constructor(project: Project, settings: BuildSettings, scratch: Scratch, print: (text: string) => void) {
    this.#project = project;
    this.#settings = settings;
    this.#scratch = scratch;
    this.#print = print;
  }

  /** Throws a `UsageError` if the code is broken. */
  async load(sources: Sources): Promise<Build> {
    const process = this.#spare?.isGone === false ? this.#spare : new BuildProcess(this.#scratch);
    this.#spare = undefined;
    this.#loading = process;
    process.onOutput = this.#print;
    process.onRead = (file, stamp) => this.loadedFiles.add(file, stamp);
    const tooSlow = `The code did not load within ${loadMsMax / 1000} s. Look for a loop or an await at the top level of a module.`;
    const timer = setTimeout(() => void process.end(tooSlow), loadMsMax);
    let snapshot: Snapshot | undefined;
    const discard = async (): Promise<void> => {
      await process.end('The code was reloaded. The outcome of the request is unknown.');
      snapshot?.remove();
    };
    try {
      snapshot = new Snapshot(join(this.#scratch.directory, String(++this.#count)), sources);
      const configs = await this.#configure(snapshot, process);
      const facts = await process.ask('load', configs.configFile, this.#settings.key).catch((error: Error) => {
        throw error.message.startsWith(`${configs.configFile}:`)
          ? new ConfigMistake(...error.message.split('\n'))
          : error;
      });
      return { ...facts, ...configs, settings: settingsDigest(sources), process, discard };
    } catch (error) {
      await discard();
      throw error;
    } finally {
      clearTimeout(timer);
      this.#loading = undefined;
    }
  }

  /** Makes a `load` in progress fail, because it may hang and is no longer wanted. */
  abort(): void {
    void this.#loading?.end('A newer save has replaced this one.');
  }

  /** Starts the process of the next build. */
  prepareSpare(): void {
    this.#spare ??= new BuildProcess(this.#scratch);
  }

  async close(): Promise<void> {
    await this.#spare?.end('');
  }

  async #configure(snapshot: Snapshot, process: BuildProcess): Promise<Pick<Build, 'configFile' | 'clientConfig'>> {
    const { entry, exported, name } = this.#project;
    const { port: firstPort } = this.#settings;
    const copy = snapshot.pathOf(entry);
    const directory = dirname(entry);
    let text: string;
    if (exported === undefined) text = configText(copy);
    else {
      const subject = await process.ask('subjectIn', copy + exported);
      const field = subject.application === undefined ? 'system' : 'application';
      text = generatedConfig(name, { ...subject, [field]: entry + exported });
    }
    // A relative path leads to the snapshot's copy, and is the same in every build.
    const inSnapshot = (path: string, written: string): string =>
      isAbsolute(written) ? `./${relative(directory, path)}` : written;
    const configFile = exported === undefined ? copy : `${copy}.yaml`;
    // Writing through a link would change the project's own file.
    rmSync(configFile, { force: true });
    writeFileSync(configFile, changedConfig(text, { directory, pathFor: inSnapshot, firstPort }));
    const isOwnEnough = exported === undefined && firstPort === undefined;
    const clientConfig = isOwnEnough
      ? undefined
      : changedConfig(text, { directory, pathFor: (path) => path, firstPort });
    return { configFile, clientConfig };
  }
}
