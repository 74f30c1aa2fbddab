/** Histories with one event per line: Jepsen's `history.txt`, and the logs of Jepsen and Maelstrom. */
import { stripVTControlCharacters } from 'node:util';
import { Scanner } from '../../platform/text/scanner.js';
import { excerpt, TextError } from '../../platform/text/text-error.js';
import { EdnReader } from './edn-reader.js';
import { type Event, EventHistory } from './events.js';
import type { RecordedHistory } from './history.js';

const restOfLine = /[^\n]*/y;

/** The end of a log line's prefix. The layouts separate the logger from the message by " - ", ": " or a blank. */
const logger = /\bjepsen\.(?:util|print)(?:\s+-\s|:\s|\s)/;

/** Process, type, function, and the value with perhaps an error after it. */
const eventFields = /^(-?\d+|:?[A-Za-z][^\s:]*)\s*:(invoke|ok|fail|info)\s+:(\S+)(?:\s+(.*))?$/s;

/** A line that is not an event is refused if it looks like one, because skipping it could hide a violation. */
const looksLikeEvent = (message: string, isLogged: boolean): boolean =>
  (isLogged ? /^\d/ : /^\d+\s*(?::[A-Za-z]|\s:?$|\s(?:invoke|ok|fail|info)\s)/).test(message) ||
  /(?:^|\s)\d+\s*:(?:invoke|ok|fail|info)\s+:/.test(message);

const eventIn = (text: string, line: number): Event | undefined => {
  const plain = text.includes('\x1b') ? stripVTControlCharacters(text) : text;
  // A value may mention the logger's name, so a line is first tried as a bare event.
  const prefix = eventFields.test(plain.trim()) ? null : logger.exec(plain);
  const message = plain.slice(prefix === null ? 0 : prefix.index + prefix[0].length).trim();
  const [, process, type, f, rest = 'nil'] = eventFields.exec(message) ?? [];
  if (process === undefined || f === undefined) {
    if (!looksLikeEvent(message, prefix !== null)) return undefined;
    const expected = 'expected an event such as "0 :invoke :read nil". The file may be truncated';
    throw new TextError(line, `found ${excerpt(message)}; ${expected}`);
  }
  if (/^:?nemesis$/.test(process)) return undefined;
  // An :info event leaves its call open whatever its value is, and that value may be free text.
  const value = new EdnReader(new Scanner([type === 'info' ? 'nil' : rest], line)).form();
  return { process, type: type as Event['type'], f, key: undefined, value, line };
};

/** Reads the events and skips all other log lines; `undefined` if there is no event. Throws a `TextError`. */
export const readEventLines = (scanner: Scanner, keyed: boolean | undefined): RecordedHistory | undefined => {
  let history: EventHistory | undefined;
  do {
    const { line } = scanner;
    const event = eventIn(scanner.take(restOfLine), line);
    if (event === undefined) continue;
    history ??= new EventHistory(keyed);
    history.add(event);
  } while (scanner.accept('\n'));
  return history?.end();
};
