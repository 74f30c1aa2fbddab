/**
 * Follows what the loader reads outside a build's snapshot: installed packages, and the files that no source names in
 * a literal. The build's process reports them, and the command watches them.
 */
import { statSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { sep } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ownDirectory } from '../../services/modules/hooks.js';

/** Changes whenever the file or directory does. */
export const stampOf = (path: string): string => {
  try {
    const { ino, size, ctimeMs } = statSync(path);
    return `${ino} ${size} ${ctimeMs}`;
  } catch {
    return '';
  }
};

/** Calls `report` before such a file is read, so a file that fails to load counts too. */
export const traceLoads = (snapshots: string, report: (file: string, stamp: string) => void): void => {
  const inside = pathToFileURL(snapshots + sep).href;
  const reached = new Set<string>();
  const withoutQuery = (url: string): string => url.replace(/[?#].*/, '');
  registerHooks({
    resolve: (specifier, context, next) => {
      // `next` overwrites the fields of `context`.
      const parent = withoutQuery(context.parentURL ?? '');
      const resolved = next(specifier, context);
      const url = withoutQuery(resolved.url);
      const isOutside = url.startsWith('file:') && !url.startsWith(inside) && !url.startsWith(ownDirectory);
      if (isOutside && !reached.has(url) && (parent.startsWith(inside) || reached.has(parent))) {
        reached.add(url);
        report(fileURLToPath(url), stampOf(fileURLToPath(url)));
      }
      return resolved;
    },
  });
};

/** Packages may have thousands of files, so one check looks at only so many. */
const filesPerCheck = 100;

export class LoadedFiles {
  readonly #stamps = new Map<string, string>();
  #round = this.#stamps.entries();

  add(file: string, stamp: string): void {
    this.#stamps.set(file, stamp);
  }

  /** Whether one of the next files has changed. All files then count as unchanged, so that an update reloads once. */
  check(): boolean {
    for (let count = 0; count < filesPerCheck; count++) {
      const { done, value } = this.#round.next();
      if (done) this.#round = this.#stamps.entries();
      if (done) return false;
      if (stampOf(value[0]) === value[1]) continue;
      for (const file of this.#stamps.keys()) this.#stamps.set(file, stampOf(file));
      return true;
    }
    return false;
  }
}
