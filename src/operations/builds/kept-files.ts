/** Files beside a build's modules, by their original paths. */
import { dirname } from 'node:path';

export interface KeptFiles {
  readonly texts: Record<string, string>;
  /** The complete contents of directories. They prove that a file was absent. */
  readonly listings: Record<string, readonly string[]>;
  /** What `require` found, by the directory and the specifier. */
  readonly resolved: Record<string, string | null>;
}

export const noFiles = (): KeptFiles => ({ texts: {}, listings: {}, resolved: {} });

/** The key of a `require` in `KeptFiles.resolved`. */
export const requireKey = (from: string, specifier: string): string => `${dirname(from)}\n${specifier}`;
