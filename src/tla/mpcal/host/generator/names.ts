/** Identifiers, literals and comments of generated code. No text of a spec enters the code in any other way. */
import type { Slot } from '../../program/tree.js';
import { operators } from '../../values/operators.js';

const keywords = `arguments await break case catch class const continue debugger default delete do else enum eval export
  extends false finally for function if implements import in instanceof interface let new null package private
  protected public return static super switch this throw true try typeof undefined var void while with yield`;

const ownNames = 'attempt self locals variables runtime operators createLabels Data Attempt Variables';

/** The identifiers of one block of generated code. */
export class Identifiers {
  readonly #outer: Identifiers | undefined;
  readonly #taken: Set<string>;
  readonly #slots = new Map<Slot, string>();

  constructor(outer?: Identifiers) {
    this.#outer = outer;
    this.#taken = new Set(outer ? [] : [...`${keywords} ${ownNames}`.split(/\s+/), ...Object.keys(operators)]);
  }

  /** An identifier like `name` that hides no other. */
  claim(name: string): string {
    const plain = name.replace(/#\d*$/, '').replace(/\W/g, '');
    const base = /^[A-Za-z_]/.test(plain) ? plain : `op${plain}`;
    let free = base;
    for (let i = 2; this.#has(free); i++) free = `${base}_${i}`;
    this.#taken.add(free);
    return free;
  }

  bind(slot: Slot): string {
    const name = this.claim(slot.name);
    this.#slots.set(slot, name);
    return name;
  }

  of(slot: Slot): string {
    return this.#slots.get(slot) ?? (this.#outer as Identifiers).of(slot);
  }

  #has(name: string): boolean {
    return this.#taken.has(name) || (this.#outer === undefined ? false : this.#outer.#has(name));
  }
}

export const quoted = (text: string): string => (/^[ -&(-[\]-~]*$/.test(text) ? `'${text}'` : JSON.stringify(text));

const isIdentifier = (name: string): boolean => /^[A-Za-z]\w*$/.test(name);

/** `name` as the key of an object literal or an interface. */
export const keyText = (name: string): string => (isIdentifier(name) ? name : `[${quoted(name)}]`);

export const memberText = (object: string, name: string): string =>
  isIdentifier(name) ? `${object}.${name}` : `${object}[${quoted(name)}]`;

const commentLengthMax = 80;

/** A comment of one line. `\s` also matches the Unicode line separators, which would end it. */
export const commentText = (text: string): string => {
  const line = text.replace(/\s+/g, ' ').trim();
  return `// ${line.length > commentLengthMax ? `${line.slice(0, commentLengthMax)}...` : line}`;
};

export const indented = (lines: readonly string[]): string[] =>
  lines.flatMap((text) => text.split('\n')).map((line) => (line === '' ? line : `  ${line}`));

const groupLengthMax = 90;

/** `parts` with commas between them: on one line if that is short, or else each on its own. */
export const grouped = (open: string, parts: readonly string[], close: string): string => {
  const pad = open === '{' && parts.length > 0 ? ' ' : '';
  const flat = `${open}${pad}${parts.join(', ')}${pad}${close}`;
  const isShort = (flat.split('\n')[0] as string).length <= groupLengthMax;
  if (isShort && !parts.slice(0, -1).some((part) => part.includes('\n'))) return flat;
  return [open, ...indented(parts.map((part) => `${part},`)), close].join('\n');
};
