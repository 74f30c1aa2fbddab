/** The one log of `ironkeel dev`: its own lines, the nodes' events in words, and what the user's code prints. */
import { readFileSync } from 'node:fs';
import { styleText } from 'node:util';
import { printableLines } from '../../platform/text/printable.js';
import { thrownAt } from '../../platform/text/thrown-at.js';
import { E } from '../../spec/prelude.js';
import { eventWords } from '../../tools/status/event-words.js';
import type { NodeEvent } from '../../tools/status/events.js';
import { withProjectPaths } from './snapshot.js';

export type Tone = 'plain' | 'good' | 'warn' | 'error';

const colors = { good: 'green', warn: 'yellow', error: 'red' } as const;

/** The first place in a source file that a message names. sucrase puts the position at the end. */
const placePattern = /([^\s(),"]+\.(?:[cm]?[jt]s|ya?ml))(?::| cannot be loaded: .* \()(\d+)/;

/** The line of source that `text` names. */
const excerptFor = (text: string): string => {
  const [, file = '', line = ''] = placePattern.exec(text) ?? [];
  const lines = E.tryCatch(() => readFileSync(file, 'utf8').split('\n'), String);
  const source = E.isRight(lines) ? lines.right[Number(line) - 1]?.trim().slice(0, 160) : undefined;
  return source ? `\n  ${line} | ${source}` : '';
};

/** An event as a sentence, with the place in the user's code that it comes from. */
export const eventText = (event: NodeEvent): string => {
  const { text, refusal } = eventWords(event, true);
  const fields: { readonly stack?: unknown; readonly evidence?: { readonly stack?: unknown } } = Object(event.fields);
  const place = thrownAt(fields.stack ?? fields.evidence?.stack);
  const lines = [
    text,
    refusal?.difference,
    place && `at ${place}`,
    refusal?.traceFile && `ironkeel view ${refusal.traceFile}`,
  ];
  return lines.filter(Boolean).join('\n  ');
};

export class DevLog {
  readonly #snapshots: string;
  readonly #write: (text: string) => void;

  /** `snapshots` is the directory of the builds' snapshots. */
  constructor(snapshots: string, write: (text: string) => void) {
    this.#snapshots = snapshots;
    this.#write = write;
  }

  /** `text` with the project's paths. */
  plain(text: string): string {
    return withProjectPaths(text, this.#snapshots);
  }

  /** An error with the project's paths, and with the line of source that it names. */
  explained(text: string): string {
    const plain = this.plain(text);
    return plain + excerptFor(plain);
  }

  /** Prints `text` as it is. `source` is a node's ID, `dev` or `log`. */
  print(source: string, text: string, tone: Tone = 'plain'): void {
    const prefix = `${new Date().toTimeString().slice(0, 8)} ${source.padEnd(3)} `;
    const lines = printableLines(text.replace(/\n$/, '').replaceAll('\t', '  ')).split('\n');
    const body = lines
      .map((line) => (tone === 'plain' ? line : styleText(colors[tone], line)))
      .join(`\n${' '.repeat(prefix.length)}`);
    this.#write(`${styleText('dim', prefix)}${body}\n`);
  }
}
