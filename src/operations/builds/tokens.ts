/** The uses of source text that need a parser, because strings and comments can look like code. */
import { hash } from 'node:crypto';
import { createRequire } from 'node:module';
import { tokensOf } from '../../services/modules/write-hiding.js';
import { E } from '../../spec/prelude.js';
import { type Build, type BuildModule, isInstalled } from './build.js';

/** Type annotations in comments use `import()` too, and parsing a large library for them would slow every start. */
export const mayCallImport = (source: string): boolean =>
  [...source.matchAll(/\bimport\s*[(/]/g)].some(({ index }) => {
    const line = source.slice(source.lastIndexOf('\n', index) + 1, index);
    return !/^\s*(\*|\/[/*])/.test(line) || line.includes('*/');
  });

/** Replaces the keyword of each `import()` with `name`. Throws if the text does not parse. */
export const withImportCalls = (source: string, name: string): string => {
  if (!mayCallImport(source)) return source;
  const keyword: number = createRequire(import.meta.url)('sucrase/dist/parser/tokenizer/types').TokenType._import;
  return tokensOf(source, false)
    .filter(({ type }, i, all) => type === keyword && source[all[i + 1]?.start ?? 0] === '(')
    .reduceRight((text, { start, end }) => text.slice(0, start) + name + text.slice(end), source);
};

/** A line break can end a statement, so it counts. A text that does not parse counts as a whole. */
const withoutComments = ({ format, source }: BuildModule): unknown => {
  const tokens = E.tryCatch(() => tokensOf(source, format === 'typescript'), String);
  if (E.isLeft(tokens)) return source;
  return tokens.right.flatMap(({ start, end }, i, all) => {
    const isOnNewLine = i > 0 && /[\n\r\u2028\u2029]/.test(source.slice(all[i - 1]?.end, start));
    return start === end ? [] : [[isOnNewLine, source.slice(start, end)]];
  });
};

const textOf = (module: BuildModule): unknown =>
  module.format === 'json' || isInstalled(module.path) ? module.source : withoutComments(module);

/** Equal for two builds only if they differ in nothing but the comments and spaces of the application's own modules. */
export const textDigest = ({ modules, exported, further }: Build): string =>
  hash('sha256', JSON.stringify([exported, modules.map((module) => [textOf(module), module.imports]), further]));
