/** Source files, positions in them, and the error that points at a position. */

const tabWidth = 8;

/** The text of a file, with `\n` line endings and no byte order mark. */
export class Source {
  readonly path: string;
  readonly text: string;
  /** Whether it is the text of a built-in module, which users cannot open. */
  readonly isBuiltIn: boolean;

  constructor(path: string, text: string, isBuiltIn = false) {
    this.isBuiltIn = isBuiltIn;
    this.path = path;
    this.text = text;
  }
}

/** The characters from `start` up to, but not including, `end`. */
export interface Span {
  readonly source: Source;
  readonly start: number;
  readonly end: number;
}

/** The span from the start of `first` to the end of `last`. */
export const spanning = (first: Span, last: Span): Span => ({
  source: first.source,
  start: first.start,
  end: last.end,
});

/** The column that follows `char`, if `char` is in `column`. Columns count from 1, and tab stops are 8 apart. */
export const columnAfter = (column: number, char: string): number => {
  if (char === '\n') return 1;
  return char === '\t' ? column + tabWidth - ((column - 1) % tabWidth) : column + 1;
};

const lineStartOf = ({ source, start }: Span): number =>
  start === 0 ? 0 : source.text.lastIndexOf('\n', start - 1) + 1;

/** The line and column at which `span` starts, both counted from 1. */
export const positionOf = (span: Span): { readonly line: number; readonly column: number } => {
  const { text } = span.source;
  const lineStart = lineStartOf(span);
  return {
    line: text.slice(0, lineStart).split('\n').length,
    column: text.slice(lineStart, span.start).split('').reduce(columnAfter, 1),
  };
};

/** `path:line:column`. */
export const placeOf = (span: Span): string => {
  const { line, column } = positionOf(span);
  return `${span.source.path}:${line}:${column}`;
};

const withoutTabs = (line: string): string =>
  line.split('\t').reduce((done, part) => done.padEnd(columnAfter(done.length + 1, '\t') - 1) + part);

/** The first line of `span`, and below it a line that marks the span. */
export const excerptOf = (span: Span): readonly [string, string] => {
  const { text } = span.source;
  const lineStart = lineStartOf(span);
  const lineEnd = text.includes('\n', span.start) ? text.indexOf('\n', span.start) : text.length;
  const widthTo = (offset: number): number => withoutTabs(text.slice(lineStart, offset)).length;
  const before = widthTo(span.start);
  const marks = '^'.repeat(Math.max(1, widthTo(Math.min(span.end, lineEnd)) - before));
  return [withoutTabs(text.slice(lineStart, lineEnd)), ' '.repeat(before) + marks];
};

/** A mistake in a spec or a configuration. The message has the place, the sentence and the marked line. */
export class TlaError extends Error {
  override readonly name: string = 'TlaError';
  readonly span: Span | undefined;
  /** What was found and what was expected, without the place or a final period. */
  readonly sentence: string;

  constructor(span: Span | undefined, sentence: string) {
    super(span === undefined ? sentence : [`${placeOf(span)}: ${sentence}`, ...excerptOf(span)].join('\n  '));
    this.span = span;
    this.sentence = sentence;
  }
}

/** Whether the JavaScript stack overflowed. */
export const isStackOverflow = (error: unknown): boolean =>
  error instanceof RangeError && error.message.includes('call stack');
