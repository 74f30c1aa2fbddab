/** Maps the stack of a bundled service back to its source files. */
import { readFileSync, statSync } from 'node:fs';
import { SourceMap } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { E } from '../../spec/prelude.js';

const place = /((?:file:\/\/)?\/[^():?\n]+)(?:\?[^():\s]*)?:(\d+):(\d+)(?=\)?$)/gm;

const sourceOf = (script: string, line: number, column: number): string | undefined => {
  const path = `${script.startsWith('file:') ? fileURLToPath(script) : script}.map`;
  // A map that was deployed after this process started belongs to other code.
  if (statSync(path).ctimeMs > performance.timeOrigin) return undefined;
  const entry = new SourceMap(JSON.parse(readFileSync(path, 'utf8'))).findEntry(line - 1, column - 1);
  if (!('originalSource' in entry)) return undefined;
  return `${resolve(dirname(path), entry.originalSource)}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
};

/** `stack` with source positions, for each file that has a readable `FILE.map` beside it. */
export const withSourceFrames = (stack: string): string =>
  stack.replace(place, (frame, script: string, line: string, column: string) => {
    const source = E.tryCatch(() => sourceOf(script, Number(line), Number(column)), String);
    return (E.isRight(source) && source.right) || frame;
  });
