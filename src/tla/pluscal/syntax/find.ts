/** Finds an algorithm, its options and the place of its translation among the comments of a module. */
import { type Span, TlaError } from '../../syntax/source.js';
import type { Module } from '../../syntax/tree.js';
import type { Fairness } from './tree.js';

export interface AlgorithmText {
  /** From the opening `--` to the end of the comment. */
  readonly span: Span;
  readonly isModular: boolean;
  /** The text between the BEGIN TRANSLATION and END TRANSLATION lines, or else the empty span after the comment. */
  readonly translation: Span;
}

/** What a `PlusCal options (...)` comment asks for. */
export interface AlgorithmOptions {
  /** The fairness of the processes that are not declared `fair`. */
  readonly fairness: Fairness;
  readonly isNextFair: boolean;
  /** The option `nof`, which overrides `fair` in an algorithm with processes. */
  readonly removesFairness: boolean;
  /** Whether missing labels are added instead of reported. */
  readonly addsLabels: boolean;
  /** Whether a state in which all processes are done may stutter, so that it is no deadlock. */
  readonly allowsTermination: boolean;
}

const afterName = String.raw`\s+\w+\s*(?:\{|(?:variables?|define|macro|procedure|process|fair|begin)\b)`;

/** Prose may mention the keyword. It starts an algorithm only at the start of a line, or if a declaration follows. */
const startOf = (keyword: string): RegExp =>
  new RegExp(String.raw`--${keyword}(?:(?=${afterName})|(?<=^[ \t(*]*--${keyword})\s)`, 'm');

const starts = { modular: startOf('mpcal'), plain: startOf(String.raw`(?:fair\s+)?algorithm`) };

const textOf = ({ source, start, end }: Span): string => source.text.slice(start, end);

const translationAfter = (module: Module, comment: Span): Span => {
  const marker = (word: string, from: number): Span | undefined =>
    module.comments.find(
      (span) => span.start >= from && new RegExp(String.raw`^\\\*+\s*${word} TRANSLATION`).test(textOf(span)),
    );
  const begin = marker('BEGIN', 0);
  if (begin === undefined) return { ...comment, start: comment.end };
  return { source: begin.source, start: begin.end, end: marker('END', begin.end)?.start ?? begin.end };
};

/** Modular PlusCal comes first, because its file may also hold the PlusCal that was generated from it. */
export const findAlgorithm = (module: Module): AlgorithmText | undefined => {
  for (const pattern of [starts.modular, starts.plain])
    for (const comment of module.comments) {
      const text = textOf(comment);
      const at = text.startsWith('(*') ? text.search(pattern) : -1;
      if (at < 0) continue;
      const span = { source: comment.source, start: comment.start + at, end: comment.end - '*)'.length };
      return { span, isModular: pattern === starts.modular, translation: translationAfter(module, comment) };
    }
  return undefined;
};

const meaningful = ['wf', 'sf', 'wfNext', 'nof', 'termination', 'label', 'noDoneDisjunct'];
/** These affect only the files and messages of the standard translator. */
const ignored = ['nocfg', 'reportLabels', 'unixEOL', 'debug'];

/** The options may be anywhere in the file, and `flags` adds to them. Throws a `TlaError` for an unknown one. */
export const optionsOf = ({ span: { source } }: AlgorithmText, flags: readonly string[] = []): AlgorithmOptions => {
  const found = /PlusCal\s+options\s*\(([^)]*)\)/.exec(source.text);
  const words: readonly string[] = found?.[1]?.replace(/(?:lineWidth|version)\s+[\d.]+/g, '').match(/\w+/g) ?? [];
  const unknown = words.find((word) => !meaningful.includes(word) && !ignored.includes(word));
  if (found !== null && unknown !== undefined) {
    const start = source.text.indexOf(unknown, found.index + found[0].indexOf('('));
    throw new TlaError(
      { source, start, end: start + unknown.length },
      `found the PlusCal option "${unknown}"; expected one of ${meaningful.join(', ')}`,
    );
  }
  const has = (word: string): boolean => words.includes(word) || flags.includes(word);
  const isWeak = has('wf') || (has('termination') && !has('nof') && !has('wfNext'));
  return {
    fairness: has('sf') ? 'strong' : isWeak ? 'weak' : 'unfair',
    isNextFair: has('wfNext'),
    removesFairness: has('nof'),
    addsLabels: has('label'),
    allowsTermination: !has('noDoneDisjunct'),
  };
};
