/** Joins message schemas that were written separately, such as those of a service and of a replication engine. */
import { guardOf, type IronSchemable, type Schema, type TypeOf } from './schema.js';

type Members = Readonly<Record<string, unknown>>;

/** The members of a schema's outermost sum, as `S` interprets them; `undefined` if it is not a sum over `tag`. */
const membersIn = <S>(S: IronSchemable<S>, described: Schema<unknown>): Members | undefined => {
  const sums = new Map<unknown, Members>();
  const sum = (tag: string) => (members: Members) => {
    const result = S.sum(tag)(members as never);
    if (tag === 'tag') sums.set(result, members);
    return result;
  };
  return sums.get(described({ ...S, sum } as IronSchemable<S>));
};

const joinedMembers = <S>(S: IronSchemable<S>, schemas: readonly Schema<unknown>[]): Members => {
  const joined: Record<string, unknown> = {};
  for (const [i, described] of schemas.entries()) {
    const members = membersIn(S, described);
    if (members === undefined)
      throw new TypeError(
        `schema ${i + 1} of ${schemas.length} is not a sum of messages: write it as S.sum('tag')({ ... })`,
      );
    const taken = Object.keys(members).find((tag) => Object.hasOwn(joined, tag));
    if (taken !== undefined) throw new TypeError(`two joined schemas have a message "${taken}": rename one of them`);
    Object.assign(joined, members);
  }
  return joined;
};

/** The tags of all messages of these schemas, in wire order. Throws as `joinSchemas` does. */
export const tagsOf = (...schemas: readonly Schema<unknown>[]): readonly string[] => {
  let tags: readonly string[] = [];
  guardOf((S) => {
    tags = Object.keys(joinedMembers(S, schemas));
    return S.boolean;
  });
  return tags;
};

/** The names of each message's fields, by tag. A message that is no plain struct has none. Throws as `tagsOf` does. */
export const fieldsByTag = (described: Schema<unknown>): ReadonlyMap<string, readonly string[]> => {
  const ofStructs = new Map<unknown, readonly string[]>();
  let members: Members = {};
  guardOf((S) => {
    const struct = (fields: Members): unknown => {
      const result = S.struct(fields as never);
      ofStructs.set(result, Object.keys(fields));
      return result;
    };
    members = joinedMembers({ ...S, struct } as typeof S, [described]);
    return S.boolean;
  });
  return new Map(Object.entries(members).map(([tag, member]) => [tag, ofStructs.get(member) ?? []]));
};

/**
 * One schema with the messages of all `schemas`, each of which is a sum over `tag`. A message is numbered by its
 * position, so the first schema keeps its wire form, and only the last can grow without changing the others. Throws a
 * `TypeError` if a schema is not such a sum, or if two have the same tag.
 */
export const joinSchemas = <Schemas extends readonly Schema<unknown>[]>(
  ...schemas: Schemas
): Schema<TypeOf<Schemas[number]>> => {
  tagsOf(...schemas);
  return (S) => S.sum('tag')(joinedMembers(S, schemas) as never) as never;
};
