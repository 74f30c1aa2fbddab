/** A directory of scheduled backups: their names, and which of them to delete. */
import { existsSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeFolder, syncFolder } from '../../host/directories.js';
import { hasManifest } from './backup-directory.js';

const incompleteSuffix = '-incomplete';
const deletedSuffix = '-deleted';

/** Until a backup is known to be complete, its name says otherwise. It then cannot displace a complete one. */
const ending = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z(-incomplete|-deleted)?$/;

interface Entry {
  readonly path: string;
  readonly atMs: number;
  readonly suffix: string;
}

/** The backups of one cluster in `directory`. It never touches an entry that it has not named. Throws OS errors. */
export class BackupSeries {
  readonly #directory: string;
  readonly #prefix: string;

  constructor(directory: string, cluster: string) {
    this.#directory = directory;
    this.#prefix = `${cluster}-`;
  }

  /** The newest complete backup of the last `ageMs`. A wrong clock's backup from the future does not count. */
  recent(nowMs: number, ageMs: number): string | undefined {
    return this.#backups('').find(({ atMs }) => atMs <= nowMs && nowMs - atMs < ageMs)?.path;
  }

  /** Creates the directory if needed, and returns the path at which to save a backup. */
  begin(nowMs: number): string {
    makeFolder(this.#directory);
    const time = new Date(nowMs).toISOString().replace(/[-:]|\.\d+/g, '');
    const path = join(this.#directory, this.#prefix + time);
    return existsSync(path) || existsSync(path + incompleteSuffix) ? this.begin(nowMs + 1000) : path + incompleteSuffix;
  }

  /** Keeps the backup at `saved` and the newest others of its kind, `keep` in all. Returns its final path. */
  finish(saved: string, isComplete: boolean, keep: number): { readonly path: string; readonly deleted: string[] } {
    const path = isComplete ? saved.slice(0, -incompleteSuffix.length) : saved;
    renameSync(saved, path);
    syncFolder(this.#directory);
    const others = (suffix: string): string[] =>
      this.#backups(suffix).flatMap((entry) => (entry.path === path ? [] : [entry.path]));
    const deleted = isComplete
      ? [...others('').slice(keep - 1), ...others(incompleteSuffix)]
      : others(incompleteSuffix).slice(keep - 1);
    for (const old of deleted) {
      // A backup that a crash left half deleted must not count as one.
      const doomed = old.replace(/(-incomplete)?$/, deletedSuffix);
      renameSync(old, doomed);
      rmSync(doomed, { recursive: true });
    }
    for (const entry of this.#entries(deletedSuffix)) rmSync(entry.path, { recursive: true, force: true });
    return { path, deleted };
  }

  #backups(suffix: string): readonly Entry[] {
    return this.#entries(suffix).filter(({ path }) => hasManifest(path));
  }

  /** The newest comes first. */
  #entries(wanted: string): readonly Entry[] {
    const found = existsSync(this.#directory) ? readdirSync(this.#directory, { withFileTypes: true }) : [];
    const entries = found.flatMap((entry): Entry[] => {
      const parts = entry.name.startsWith(this.#prefix) && ending.exec(entry.name.slice(this.#prefix.length));
      if (!parts || !entry.isDirectory()) return [];
      const [, year, month, day, hour, minute, second, suffix = ''] = parts;
      const atMs = Date.parse(`${year}-${month}-${day}T${hour}:${minute}:${second}Z`);
      return [{ path: join(this.#directory, entry.name), atMs, suffix }];
    });
    return entries
      .filter(({ atMs, suffix }) => suffix === wanted && !Number.isNaN(atMs))
      .sort((a, b) => b.atMs - a.atMs);
  }
}
