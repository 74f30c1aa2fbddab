/**
 * Finds text that means one thing to YAML and another to a reader of TLA+. YAML's reading holds, because running
 * clusters depend on it, so these stop only a node without state.
 */
import { positionOf, TlaError } from '../../syntax/source.js';
import { type Entry, EntryError } from './entry.js';

/** Whether the spec defines a name. */
type IsDefined = (name: string) => boolean;

interface Ambiguity {
  readonly entry: Entry;
  readonly problem: string;
}

/** The names that the deployment section gives to its expressions. */
const ownNames = ['NodeCount', 'self', 'index', 'message', 'output', 'client', 'seqno', 'pc'];

const scalarsIn = (entry: Entry): readonly Entry[] => {
  if (entry.isMap) return entry.entries().flatMap(([, part]) => scalarsIn(part));
  if (Array.isArray(entry.value)) return entry.items().flatMap(scalarsIn);
  return entry.isGiven ? [entry] : [];
};

const parses = (entry: Entry, text: string): boolean => {
  try {
    entry.expression(text);
    return true;
  } catch (error) {
    if (error instanceof TlaError) return false;
    throw error;
  }
};

/** Whether the comment continues the expression. Prose does not parse, or starts with a word that has no meaning. */
const isCut = (entry: Entry, comment: string, isDefined: IsDefined): boolean => {
  const head = entry.source();
  const first = /^#\s*([A-Za-z]\w*)/.exec(comment)?.[1];
  const isOperand =
    first === undefined || /^[A-Z]{2,}$/.test(first) || isDefined(first) || head.split(/\W+/).includes(first);
  // A real comment may follow the rest of the expression.
  const parts = comment.split(/(?=\s#)/, 16);
  return isOperand && parts.some((_, i) => parses(entry, `${head} ${parts.slice(0, i + 1).join('')}`));
};

const problemOf = (entry: Entry, mayBeString: boolean, isDefined: IsDefined): string | undefined => {
  const { value, spelling: { text, comment } = { text: '', comment: undefined } } = entry;
  if (!/^["'|>]/.test(text) && comment !== undefined && isCut(entry, comment, isDefined))
    return `YAML reads "${comment}" as a comment; put the expression in single quotes, or the comment on its own line`;
  if (typeof value === 'number' && String(value) !== text)
    return `YAML reads ${text} as the number ${value}; write ${value}, or '"${text}"' for a string`;
  if (text.startsWith('"') && text.replace(/\\["\\]/g, '').includes('\\'))
    return 'YAML reads a backslash in double quotes as an escape; use single quotes';
  if (mayBeString && /^("[\w .:@/*+-]*"|'[\w-]*')$/.test(text))
    return `YAML removes the quotes, so ${text} is the expression ${value}; write '"${value}"' for a string, or !!str ${value} to keep the expression`;
  const dependsOnLines = /\\\*.*\n\s*\S/.test(text) || (/^\s*\/\\/m.test(text) && /^\s*(\/\\\s*)?\\\//m.test(text));
  if (dependsOnLines && text.includes('\n') && !text.startsWith('|'))
    return 'YAML joins these lines, which changes bulleted lists and comments; start the value with "|"';
  return undefined;
};

/** A number under `processes` is a position, even if another node has it as its id. */
const misplacedIn = (file: Entry): readonly Ambiguity[] => {
  const nodes = file.at('nodes');
  const ids = Array.isArray(nodes.value) ? nodes.items().map((node) => node.at('id').value) : [];
  return scalarsIn(file.at('deployment').at('processes')).flatMap((entry) => {
    const { value } = entry;
    const position = ids.findIndex((id) => String(id) === String(value)) + 1;
    if (position === 0 || position === Number(value) || (typeof value === 'string' && ids.includes(value))) return [];
    const problem = `${value} is read as a position in "nodes"; write ${position} for the node whose id is ${value}`;
    return { entry, problem };
  });
};

const findAmbiguities = (file: Entry, isDefined: IsDefined): readonly Ambiguity[] => {
  const section = file.at('deployment');
  const clients = section.at('clients');
  const requests = clients.at('requests');
  const values = requests.isMap ? requests.entries().map(([, request]) => request.at('value')) : [];
  const data = [section.at('constants'), section.at('simulation').at('constants'), clients.at('result'), ...values];
  const dataPlaces = new Set(data.flatMap(scalarsIn).map((entry) => entry.about('')));
  const names = new Set<unknown>([...ownNames, ...scalarsIn(requests).map(({ value }) => value)]);
  const misread = scalarsIn(section).flatMap((entry) => {
    const problem = problemOf(entry, dataPlaces.has(entry.about('')), (name) => names.has(name) || isDefined(name));
    return problem === undefined ? [] : { entry, problem };
  });
  return [...misread, ...misplacedIn(file)];
};

const sentenceOf = ({ entry, problem }: Ambiguity): string => entry.about(problem);

/** Sentences without a final period, each with its place. `file` is the whole cluster configuration. */
export const ambiguitiesIn = (file: Entry, isDefined: IsDefined): readonly string[] =>
  findAmbiguities(file, isDefined).map(sentenceOf);

/** `file:line`, if the error has a place. */
const lineOf = (error: TlaError): string | undefined => {
  if (error instanceof EntryError) return error.place;
  return error.span && `${error.span.source.path}:${positionOf(error.span).line}`;
};

/** Adds the ambiguities on the line of an error to its message, because they are its likely cause. */
export const explained = (error: TlaError, file: Entry): TlaError => {
  const line = lineOf(error);
  const causes = findAmbiguities(file, () => true).filter(({ entry }) => entry.place === line);
  return causes.length === 0 ? error : new TlaError(undefined, [error.message, ...causes.map(sentenceOf)].join('\n  '));
};
