/**
 * Compiles enums as tsc does, and keeps their lines. sucrase would give a computed string a reverse mapping, hide the
 * members of one declaration from the next, and join the enums of two blocks.
 */
import { closerOf, type Edit, type Token } from './tokens.js';

interface Member {
  readonly key: Token;
  /** The key without its quotes. */
  readonly name: string;
  readonly equals: Token | undefined;
  readonly last: Token;
  readonly comma: Token | undefined;
}

const membersOf = (tokens: readonly Token[], open: number, close: number): readonly Member[] => {
  const members: Member[] = [];
  for (let first = open + 1, at = first; first < close; at++) {
    const token = tokens[at] as Token;
    if (at < close && !(token.kind === ',' && token.parent === open && !token.isType)) continue;
    const key = tokens[first] as Token;
    members.push({
      key,
      name: key.kind === 'string' ? key.text.slice(1, -1) : key.text,
      equals: at > first + 1 ? tokens[first + 1] : undefined,
      last: tokens[at - 1] as Token,
      comma: at < close ? token : undefined,
    });
    first = at + 1;
  }
  return members;
};

/** The names that the initializers in an enum's `body` may use as variables. */
const variablesIn = (body: readonly Token[], members: readonly Member[]): ReadonlySet<string> => {
  const keys = new Set(members.map(({ key }) => key));
  const isVariable = (token: Token, i: number): boolean =>
    token.kind === 'name' && !keys.has(token) && !/^\??\.$/.test(body[i - 1]?.kind ?? '');
  return new Set(body.filter(isVariable).map(({ text }) => text));
};

/** Defines a member, and returns its value. A member without an initializer follows its predecessor. */
const helpers =
  'let $last = -1; const $member = (key, value = $last + 1) => ' +
  "{ $enum[key] = $last = value; if (typeof value !== 'string') $enum[value] = key; return value; };";

const memberEdits = ({ key, name, equals, last, comma }: Member, variables: ReadonlySet<string>): readonly Edit[] => {
  const variable = variables.has(name) ? `const ${name} = ` : '';
  const edits: Edit[] = [[key.start, key.end, `${variable}$member(${key.kind === 'string' ? key.text : `'${name}'`}`]];
  if (equals !== undefined) edits.push([equals.start, equals.end, ',']);
  edits.push([last.end, last.end, ');']);
  if (comma !== undefined) edits.push([comma.start, comma.end, '']);
  return edits;
};

/** The edits that turn each enum among `tokens` into JavaScript. */
export const enumEdits = (tokens: readonly Token[]): readonly Edit[] => {
  /** The members that each enum has so far, by its block and name. */
  const declared = new Map<string, readonly string[]>();
  return tokens.flatMap((keyword, at): readonly Edit[] => {
    const name = tokens[at + 1];
    const open = at + 2;
    if (keyword.kind !== 'enum' || keyword.isType || name === undefined || tokens[open]?.kind !== '{') return [];
    const close = closerOf(tokens, open);
    const members = membersOf(tokens, open, close);
    const variables = variablesIn(tokens.slice(open + 1, close), members);
    const id = `${keyword.parent} ${name.text}`;
    const earlier = declared.get(id);
    declared.set(id, [...(earlier ?? []), ...members.map((member) => member.name)]);

    const first = tokens[at - 1]?.kind === 'const' && !tokens[at - 1]?.isType ? at - 1 : at;
    const isExported = tokens[first - 1]?.kind === 'export';
    const erased = tokens.slice(isExported ? first - 1 : first, at + 1);
    // Only the first declaration creates the variable, and exports it.
    const variable = `${isExported ? 'export ' : ''}${keyword.parent < 0 ? 'var' : 'let'} ${name.text} = {}`;
    const inherited = (earlier ?? []).filter((member) => variables.has(member));
    const bodyStart = (tokens[open] as Token).end;
    const bodyEnd = (tokens[close] as Token).end;
    return [
      ...erased.map(({ start, end }): Edit => [start, end, '']),
      [name.start, name.end, `${earlier === undefined ? variable : ''}; (function ($enum)`],
      [bodyStart, bodyStart, ` ${helpers} const { ${inherited} } = $enum;`],
      ...members.flatMap((member) => memberEdits(member, variables)),
      [bodyEnd, bodyEnd, `)(${name.text});`],
    ];
  });
};
