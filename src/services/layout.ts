/** Requests and messages carry their fields by position. A layout says what each position means. */
import type { Schema } from '../network/codec/schema.js';
import { type Definition, versionsOf } from './definition.js';
import { alternativesOf, type Shape, typeOf } from './shape.js';

/** `name` is that of a request, a field or a literal. `owner` is the request or message that it belongs to. */
type Slot = readonly [name: string, owner: string, kind?: string];

/** Slots by their path, such as `pay/0`. */
export type Layout = Readonly<Record<string, Slot>>;

type Entry = readonly [path: string, Slot];

const tagOf = (shape: Shape): string | undefined => {
  const tag = shape.kind === 'struct' ? shape.fields.tag : undefined;
  return tag?.kind === 'literal' ? String(tag.values[0]) : undefined;
};

/** Making a type optional, nullable or fractional leaves the meaning of its old values as it was. */
const kindOf = (shape: Shape): string => {
  if (shape.kind === 'optional') return kindOf(shape.present);
  if (shape.kind === 'union') return kindOf(shape.members[0] as Shape);
  return shape.kind === 'float' ? 'int' : shape.kind;
};

const slotsIn = (shape: Shape, path: string, owner: string): readonly Entry[] => {
  switch (shape.kind) {
    case 'literal':
      return shape.values.map((value, i) => [`${path}/${i}`, [String(value), owner]]);
    case 'struct':
      return Object.entries(shape.fields).flatMap(([name, field], i): readonly Entry[] => [
        [`${path}/${i}`, [name, owner, kindOf(field)]],
        ...slotsIn(field, `${path}/${i}`, owner),
      ]);
    case 'list':
      return slotsIn(shape.item, path, owner);
    case 'optional':
      return slotsIn(shape.present, path, owner);
    case 'union':
      return shape.members.flatMap((member, i) => slotsIn(member, i === 0 ? path : `${path}|${i}`, owner));
    default:
      return [];
  }
};

/** The layout of binary messages. Those for which `ownerOf` returns nothing are left out. */
export const messageLayout = (
  schema: Schema<unknown>,
  ownerOf: (tag: string) => string | undefined = (tag) => tag,
): Layout =>
  Object.fromEntries(
    alternativesOf(typeOf(schema).shape).flatMap((message, i): readonly Entry[] => {
      const tag = tagOf(message) ?? '';
      const owner = ownerOf(tag);
      return owner === undefined ? [] : [[`/${i}`, [tag, owner]], ...slotsIn(message, `/${i}`, owner)];
    }),
  );

/** The layout of a service's requests, in the messages of `schema` or else as lines of its oldest version. */
export const requestLayout = (service: Definition, schema: Schema<unknown> | undefined): Layout => {
  if (schema !== undefined)
    return messageLayout(schema, (tag) => [tag, tag.replace(/Reply$/, '')].find((one) => service.requests.has(one)));
  const [{ requests }] = versionsOf(service);
  return Object.fromEntries(
    [...requests].flatMap(([tag, { args, isInternal }]) =>
      // A timer keeps its arguments by name, and no client sends them.
      [...(isInternal ? [] : args)].map(([name, { shape }], i): Entry => [`${tag}/${i}`, [name, tag, kindOf(shape)]]),
    ),
  );
};

/** A position that a receiver reads differently from its sender. */
export interface Misreading {
  readonly owner: string;
  readonly change: 'moved' | 'renamed' | 'retyped';
  readonly words: string;
}

const hasSibling = (layout: Layout, path: string, name: string): boolean => {
  const parentOf = (child: string): string => child.slice(0, child.lastIndexOf('/'));
  return Object.entries(layout).some(([other, slot]) => slot[0] === name && parentOf(other) === parentOf(path));
};

/** A position that only one side has is no misreading: the receiver refuses such a request, or uses a default. */
export const misreadings = (sender: Layout, receiver: Layout): readonly Misreading[] =>
  Object.entries(sender).flatMap(([path, slot]): readonly Misreading[] => {
    const [[name, owner, kind], [readName, , readKind]] = [slot, receiver[path] ?? slot];
    const what = name === owner ? `"${name}"` : `"${name}" of "${owner}"`;
    if (name === readName)
      return kind === readKind ? [] : [{ owner, change: 'retyped', words: `${what} would be read as another type` }];
    const isMoved = hasSibling(receiver, path, name) || hasSibling(sender, path, readName);
    return [{ owner, change: isMoved ? 'moved' : 'renamed', words: `${what} would be read as "${readName}"` }];
  });

/** No request has this path, so clients of earlier releases ignore it. */
const firstVersionPath = '@';

/** `layout`, with the version of the service that it describes. */
export const withFirstVersion = (layout: Layout, version: number | undefined): Layout =>
  version === undefined ? layout : { ...layout, [firstVersionPath]: [String(version), ''] };

/** The inverse of `withFirstVersion`; `Infinity` if the layout does not say. */
export const firstVersionIn = (layout: Layout): number => Number(layout[firstVersionPath]?.[0] ?? Infinity);
