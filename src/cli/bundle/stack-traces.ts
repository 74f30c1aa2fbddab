/** Makes stack traces name the files and lines of the plain build. The source map is read for the first trace. */
import { readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { pathToFileURL } from 'node:url';

/** One chunk's part of the source map. Decoding all parts at once would stall a node. */
interface Section {
  readonly offset: { readonly line: number };
  readonly map: SourceMapPayload;
  decoded?: SourceMap;
}

const sectionsOf = (script: string): readonly Section[] => {
  try {
    return (JSON.parse(readFileSync(`${script}.map`, 'utf8')) as { sections: readonly Section[] }).sections;
  } catch {
    // Some images are built without source maps. The error that is being reported matters more than its positions.
    return [];
  }
};

/** Translates positions in the file `script`, in every stack trace from now on. */
export const mapStackTraces = (script: string): void => {
  let sections: readonly Section[] | undefined;
  const originOf = (line: number, column: number): string | undefined => {
    sections ??= sectionsOf(script);
    const section = sections.findLast(({ offset }) => offset.line < line);
    if (section === undefined) return undefined;
    section.decoded ??= new SourceMap(section.map);
    const entry = section.decoded.findEntry(line - 1 - section.offset.line, column - 1);
    if (!('originalSource' in entry)) return undefined;
    const { href } = new URL(entry.originalSource, pathToFileURL(script));
    return `${href}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
  };
  const format = Error.prepareStackTrace ?? ((error, frames) => [error, ...frames].join('\n    at '));
  Error.prepareStackTrace = (error, frames): string => {
    const position = new RegExp(`${script.replace(/\W/g, '\\$&')}:(\\d+):(\\d+)`, 'g');
    return String(format(error, frames)).replace(
      position,
      (found, line: string, column: string) => originOf(Number(line), Number(column)) ?? found,
    );
  };
};
