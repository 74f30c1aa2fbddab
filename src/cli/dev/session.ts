/** The loop of `ironkeel dev`. It handles one save or reset at a time, and skips the saves that are outdated. */
import { writeFileSync } from 'node:fs';
import { UsageError } from '../../platform/outcome.js';
import { type Build, type Builds, ConfigMistake } from './builds.js';
import { shapeChange } from './data-shape.js';
import { type DevNodes, Refusal } from './dev-nodes.js';
import type { DevLog } from './log.js';
import type { Activity } from './model.js';
import { editNotes, misfitText, reasonIn } from './refusal-words.js';
import type { Sources } from './sources.js';
import type { Workspace } from './workspace.js';

export interface SessionParts {
  /** The project's configuration or module. */
  readonly entry: string;
  readonly workspace: Workspace;
  readonly builds: Builds;
  readonly nodes: DevNodes;
  readonly log: DevLog;
  /** Called whenever a build has begun to serve. */
  readonly onServing: (build: Build) => Promise<void>;
}

/** A failure of the user's code or files. Any other error is Ironkeel's own. */
const messageOf = (error: unknown): string => {
  if (error instanceof UsageError || (error instanceof Error && 'syscall' in error)) return error.message;
  throw error;
};

/** Only the leader runs a service, so its replicas need not change their code at the same position. */
const changesAtOnce = ({ kind }: Build): boolean => kind === 'system' || kind === 'spec';

export class Session {
  /** Why the cluster does not run the saved code. */
  notice: { readonly problem: string; readonly advice: string } | undefined;
  activity: Activity | undefined;
  /** Whether the nodes are being replaced or stopped. */
  isBusy = false;
  /** Resolves once the nodes are no longer being replaced. Each replacement has a promise of its own. */
  deployed: Promise<void> = Promise.resolve();
  readonly #parts: SessionParts;
  readonly #stop = new AbortController();
  #wake = Promise.withResolvers<void>();
  #saved: Sources | undefined;
  #isResetDue = false;
  /** Whether the terminal waits for the confirmation of a reset. */
  #isAsking = false;
  /** The last build that has served. */
  #good: Build | undefined;
  /** The saved build, while it waits for a reset. */
  #refused: Build | undefined;
  #isFirst = true;
  #hasNotedEdit = false;

  constructor(parts: SessionParts) {
    this.#parts = parts;
  }

  get needsReset(): boolean {
    return this.#refused !== undefined;
  }

  /** The build whose requests clients can send. */
  get build(): Build | undefined {
    return this.#good;
  }

  /** The configuration that the user's clients name. */
  clientConfigOf({ clientConfig }: Build): string {
    return clientConfig === undefined ? this.#parts.entry : this.#parts.workspace.configFile;
  }

  save(sources: Sources): void {
    this.#saved = sources;
    // The question was about other code, and this save may be the one that makes the data fit again.
    if (this.#isAsking) this.press('n');
    this.#parts.builds.abort();
    this.#wake.resolve();
  }

  /** Deletes the data, and starts the newest code that loads. */
  reset(): void {
    this.#isResetDue = true;
    this.#wake.resolve();
  }

  /** Handles a key of the terminal. A single stray key must not delete the data, so `r` only asks. */
  press(key: string): void {
    const { log } = this.#parts;
    const wasAsking = this.#isAsking;
    this.#isAsking = key === 'r';
    if (this.#isAsking) {
      const caveat = this.notice !== undefined && !this.needsReset ? 'A reset will not make the saved code run. ' : '';
      log.print(
        'dev',
        `${caveat}Delete the data of all nodes for good? Press y to delete it, or n to keep it.`,
        'warn',
      );
    } else if (wasAsking && key === 'y') this.reset();
    else if (wasAsking) log.print('dev', 'Nothing was deleted.');
  }

  stop(): void {
    this.#stop.abort();
    this.#parts.builds.abort();
    this.#wake.resolve();
  }

  /** Runs until `stop`, and then ends all processes. Throws a `UsageError` if the first start cannot succeed. */
  async run(): Promise<void> {
    const { builds, nodes } = this.#parts;
    try {
      while (!this.#stop.signal.aborted) {
        const saved = this.#saved;
        this.#saved = undefined;
        if (saved !== undefined) await this.#during('reload', () => this.#reload(saved));
        else if (this.#isResetDue) await this.#during('reset', () => this.#reset());
        else await this.#idle();
      }
    } catch (error) {
      if (!this.#stop.signal.aborted) throw error;
    } finally {
      this.isBusy = true;
      await Promise.all([nodes.close(), builds.close()]);
      await Promise.all([this.#good?.discard(), this.#refused?.discard()]);
    }
  }

  async #during(activity: Activity, work: () => Promise<void>): Promise<void> {
    this.activity = activity;
    await work();
    this.activity = undefined;
  }

  async #idle(): Promise<void> {
    const { builds, nodes } = this.#parts;
    const build = this.#good ?? this.#refused;
    // Only the configuration of a built-in system can change, which is too rare for idle processes.
    if (build?.kind !== 'built in') builds.prepareSpare();
    if (build !== undefined && build.kind !== 'built in') nodes.prepareSpares(build);
    this.#isFirst = false;
    this.#wake = Promise.withResolvers();
    await this.#wake.promise;
  }

  async #reload(sources: Sources): Promise<void> {
    const startMs = performance.now();
    const build = await this.#parts.builds.load(sources).catch((error: unknown) => {
      if (error instanceof ConfigMistake && this.#isFirst && this.#saved === undefined) throw error;
      return messageOf(error);
    });
    await this.#refused?.discard();
    this.#refused = undefined;
    const isReplaced = this.#saved !== undefined || this.#stop.signal.aborted;
    if (typeof build !== 'string') await (isReplaced ? build.discard() : this.#deploy(build, startMs));
    else if (!isReplaced) this.#report(build, 'Fix it, and save again.');
  }

  async #reset(): Promise<void> {
    const build = this.#refused ?? this.#good;
    if (build === undefined) this.#isResetDue = false;
    else await this.#deploy(build, performance.now());
  }

  async #deploy(build: Build, startMs: number): Promise<void> {
    const { workspace, nodes, log } = this.#parts;
    const isReset = this.#isResetDue;
    const hasData = workspace.hasData && !isReset;
    const isReload = this.#good !== undefined;
    this.#isResetDue = false;
    this.isBusy = true;
    const deployed = Promise.withResolvers<void>();
    this.deployed = deployed.promise;
    try {
      const { shape } = workspace;
      const change = hasData && shape && build.shape && shapeChange(shape, build.shape);
      if (change) throw new Refusal(change);
      if (!(hasData && (await nodes.edit(build)))) await this.#restart(build, hasData);
      await this.#adopt(build);
      const took = `in ${((performance.now() - startMs) / 1000).toFixed(1)} s`;
      const data = hasData ? 'with the earlier data' : 'with the initial state';
      log.print('dev', `${isReset ? 'Reset' : isReload ? 'Reloaded' : 'Ready'} ${took}, ${data}.`, 'good');
      if (isReload && hasData) this.#noteEdit(build);
    } catch (error) {
      await this.#fallBack(build, error, hasData);
    } finally {
      this.isBusy = false;
      deployed.resolve();
    }
  }

  async #restart(build: Build, hasData: boolean): Promise<void> {
    const { workspace, nodes } = this.#parts;
    if (hasData && changesAtOnce(build)) await nodes.settle(this.#stop.signal);
    await nodes.stop();
    // Whether a reset helps is known only once the code has started without the data.
    if (!hasData) workspace.setAside();
    await this.#start(build, hasData);
  }

  async #start(build: Build, hasData: boolean): Promise<void> {
    const { signal } = this.#stop;
    signal.throwIfAborted();
    await this.#parts.nodes.start(build, hasData && changesAtOnce(build), signal);
  }

  async #adopt(build: Build): Promise<void> {
    const { workspace, onServing } = this.#parts;
    const before = this.#good;
    if (before !== build) {
      this.notice = undefined;
      workspace.releaseClients(this.clientConfigOf(build));
    }
    workspace.dropEarlier();
    this.#good = build;
    this.#refused = undefined;
    workspace.shape = build.shape;
    if (build.clientConfig !== undefined) writeFileSync(workspace.configFile, build.clientConfig);
    if (before !== build) await before?.discard();
    await onServing(build);
  }

  #noteEdit({ kind }: Build): void {
    const note = editNotes[kind];
    if (note !== undefined && !this.#hasNotedEdit) this.#parts.log.print('dev', note);
    this.#hasNotedEdit = true;
  }

  /** Goes back to the last good build, and says why `build` does not run. */
  async #fallBack(build: Build, error: unknown, hasData: boolean): Promise<void> {
    const { nodes, workspace, log } = this.#parts;
    const isMisfit = hasData && error instanceof Refusal && error.code !== 'resourceFault';
    const good = this.#good;
    if (isMisfit) this.#refused = build;
    else if (build !== good) {
      this.#refused = undefined;
      await build.discard();
    }
    // This also deletes the files of a cluster that never ran, which would bind it to this configuration.
    const isRestored = workspace.restoreEarlier() && workspace.hasData;
    if (this.#stop.signal.aborted) return;
    if (this.#isFirst && !isMisfit) throw error;
    const message = messageOf(error);
    if (good !== undefined && nodes.build === undefined)
      await this.#start(good, workspace.hasData).catch((again: unknown) =>
        log.print(
          'dev',
          log.plain(`The last good build does not start either. ${reasonIn(messageOf(again))}`),
          'error',
        ),
      );
    if (isMisfit)
      this.#report(
        misfitText(build.kind, message, error.code),
        'Undo the edit, or delete the data to run the saved code.',
        'Press r to delete the data and run the saved code, or undo the edit.',
      );
    else if (isRestored)
      this.#report(
        message,
        'The code does not start without the data either, so the data was kept. Fix it, and save again.',
      );
    else this.#report(message, 'Fix it, and save again.');
  }

  #report(problem: string, advice: string, inTerminal = advice): void {
    const { log, nodes } = this.#parts;
    const { build } = nodes;
    const state = build === undefined ? 'No node is running' : 'The last good build keeps serving';
    this.notice = { problem: log.explained(problem), advice: `${state}. ${advice}` };
    log.print('dev', this.notice.problem, 'error');
    if (build !== undefined) this.#parts.workspace.sendClients(this.clientConfigOf(build), build.configFile);
    log.print('dev', `${state}. ${inTerminal}`);
  }
}
