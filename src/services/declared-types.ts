/** Validates the types, `events`, `consumers` and `errors` of a declaration. Modules load without a type check. */
import { assertRequired, type Fields, S } from '../network/codec/fields.js';
import { isInt, type Schema } from '../network/codec/schema.js';
import { snapshotOf } from '../network/codec/snapshot.js';
import type { Definition } from './definition.js';
import { ModuleFault } from './modules/modules.js';
import { alternativesOf, type FieldType, type Shape, shapesIn, typeOf } from './shape.js';

export const identifier = /^[A-Za-z][\w-]*$/;

const nameLengthMax = 64;

/** These names appear in URLs, in the frames of event streams and in the labels of metrics. */
const assertName = (what: string, name: unknown): void => {
  if (typeof name !== 'string' || !/^[A-Za-z][\w.-]*$/.test(name) || name.length > nameLengthMax)
    throw new ModuleFault(
      `${what} cannot be called ${JSON.stringify(name)}: use a letter, and then at most ${nameLengthMax - 1} letters, digits, "_", "-" or "."`,
    );
};

const isTable = (value: unknown): value is object =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Throws for an optional field such as `constructor`. If it were omitted, code would read the inherited function. */
export const assertOmittable = (place: string, shape: Shape): void => {
  const fields = shapesIn(shape).flatMap((one) => (one.kind === 'struct' ? Object.entries(one.fields) : []));
  for (const [name, field] of fields)
    if (name in Object.prototype && alternativesOf(field).some(({ kind }) => kind === 'optional'))
      throw new ModuleFault(`"${name}" in ${place} cannot be optional, because every object inherits it: rename it`);
};

/** `typeOf`, for a schema of a declaration. Throws if it is invalid. */
export const declaredType = (place: string, schema: Schema<unknown>): FieldType => {
  const type = typeOf(schema);
  assertOmittable(place, type.shape);
  return type;
};

/** `snapshotOf`, for a value that cannot be omitted. */
export const requiredSnapshotOf = (place: string, schema: Schema<unknown>): Schema<unknown> => {
  const snapshot = snapshotOf(place, schema);
  assertRequired(place, snapshot);
  return snapshot;
};

type Errors = Readonly<Record<string, Fields>>;

/** A snapshot of the fields of each code. `place` names the request. Throws if `errors` is invalid. */
export const checkedErrors = (place: string, errors: Errors): Errors => {
  if (!isTable(errors) || !Object.values(errors).every(isTable))
    throw new ModuleFault(
      `"errors" of ${place} must give the fields of each code, such as { closed: {}, insufficient: { available: S.nat } }`,
    );
  return Object.fromEntries(
    Object.entries(errors).map(([code, fields]) => {
      assertName(`an error of ${place}`, code);
      const snapshots = Object.entries(fields).map(([name, field]) => [name, snapshotOf(`the field "${name}"`, field)]);
      return [code, Object.fromEntries(snapshots)];
    }),
  );
};

/** The type of the details of each code. `errors` comes from `checkedErrors`. */
export const errorTypesOf = (place: string, errors: Errors): ReadonlyMap<string, FieldType> =>
  new Map(Object.entries(errors).map(([code, fields]) => [code, declaredType(place, S.struct(fields))]));

/** How long the store keeps what nothing needs any more. Throws if `given` is invalid. */
export const retentionPartOf = (
  service: string,
  given: Definition['retention'],
  previous: Definition | undefined,
): Pick<Definition, 'retention'> => {
  const isDuration = ([name, ms]: readonly [string, unknown]): boolean =>
    ['eventsMs', 'keysMs'].includes(name) && isInt(ms, 1, Number.MAX_SAFE_INTEGER);
  if (given !== undefined && !(isTable(given) && Object.entries(given).every(isDuration)))
    throw new ModuleFault(
      `"retention" of ${service} must give positive whole milliseconds, such as { eventsMs: 3_600_000, keysMs: 86_400_000 }`,
    );
  return (given ?? previous?.retention) === undefined ? {} : { retention: { ...previous?.retention, ...given } };
};

/** The events and the consumers of a version, with those that it inherits. Throws if either is invalid. */
export const eventPartsOf = (
  service: string,
  declared: { readonly events?: Fields; readonly consumers?: readonly string[]; readonly requests: object },
  previous: Definition | undefined,
): Pick<Definition, 'events' | 'consumers'> => {
  const { events: own = {}, consumers = previous?.consumers ?? [] } = declared;
  if (!isTable(own))
    throw new ModuleFault(
      `"events" of ${service} must give the type of each, such as { paid: S.struct({ id: S.nat }) }`,
    );
  const events = new Map(previous?.events);
  for (const [name, type] of Object.entries(own)) {
    assertName(`an event of ${service}`, name);
    const place = `the event "${name}" of ${service}`;
    events.set(name, declaredType(place, requiredSnapshotOf(place, type)));
  }
  if (!Array.isArray(consumers) || new Set(consumers).size < consumers.length)
    throw new ModuleFault(`"consumers" of ${service} must be a list of different names, such as ['webhooks']`);
  for (const name of consumers) assertName(`a consumer of ${service}`, name);
  // The "only" of a limited credential lists both kinds of names.
  const clash = consumers.find((name) => Object.hasOwn(declared.requests, name));
  if (clash !== undefined)
    throw new ModuleFault(`"${clash}" is both a request and a consumer of ${service}: rename one`);
  if (consumers.length > 0 && events.size === 0)
    throw new ModuleFault(`${service} has "consumers", but nothing for them to consume: declare its "events"`);
  return { ...(events.size > 0 && { events }), ...(consumers.length > 0 && { consumers: [...consumers] }) };
};
