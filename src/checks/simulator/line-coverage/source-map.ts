/** Maps positions in compiled code to source lines. */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** A line of a source file, from 1. */
export interface SourceLine {
  readonly path: string;
  readonly line: number;
}

/** The source files of a module. */
export interface Sources {
  readonly paths: readonly string[];
  /** Takes a position counted from 0. `undefined` for code that the compiler added. */
  readonly at: (line: number, column: number) => SourceLine | undefined;
}

const mapped = (path: string, reference: string): Sources => {
  const inline = /^data:.*?;base64,(.*)/.exec(reference)?.[1];
  const url = inline === undefined ? new URL(reference, pathToFileURL(path)) : pathToFileURL(path);
  const text = inline === undefined ? readFileSync(url) : Buffer.from(inline, 'base64');
  const payload = JSON.parse(text.toString()) as SourceMapPayload;
  const root = payload.sourceRoot ? payload.sourceRoot.replace(/\/?$/, '/') : '';
  const paths = payload.sources.map((source) => fileURLToPath(new URL(root + source, url)));
  let map: SourceMap | undefined;
  return {
    paths,
    at: (line, column) => {
      map ??= new SourceMap({ ...payload, sources: paths });
      const entry = map.findEntry(line, column);
      if (!('originalSource' in entry) || entry.originalSource === undefined) return undefined;
      return { path: entry.originalSource, line: entry.originalLine + 1 };
    },
  };
};

/** A module without a readable source map is its own source. Ironkeel's loader of TypeScript preserves lines. */
export const sourcesOf = (path: string, code: string): Sources => {
  const itself: Sources = { paths: [path], at: (line) => ({ path, line: line + 1 }) };
  const reference = /^\/\/# sourceMappingURL=(\S+)/m.exec(code)?.[1];
  try {
    return reference === undefined ? itself : mapped(path, reference);
  } catch {
    return itself;
  }
};
