/**
 * Whether edited code fits the stored data, where every node runs it. Their nodes accept most edits under
 * `--accept-changed-code`, and would then compute with fields that the data lacks.
 */
import * as t from 'io-ts';
import { typeName } from '../../services/edit-check.js';

/** The type of a value, with the types of its fields or items. */
interface Outline {
  readonly type: string;
  readonly parts: Readonly<Record<string, Outline>>;
}

const outlineCodec: t.Type<Outline> = t.recursion('Outline', () =>
  t.type({ type: t.string, parts: t.record(t.string, outlineCodec) }),
);

export const dataShapeCodec = t.type({
  /** The system's protocol version. Another one brings its own migration. */
  version: t.number,
  /** The initial state of each node. */
  states: t.array(outlineCodec),
  /** The labels of a PlusCal spec, at any of which a stored process may wait. */
  labels: t.array(t.string),
});

export type DataShape = t.TypeOf<typeof dataShapeCodec>;

const depthMax = 8;
const partsMax = 100;

export const outlineOf = (value: unknown, depth = 0): Outline => {
  const type = typeName(value);
  const hasParts = depth < depthMax && (type === typeName({}) || type === typeName([]));
  const entries = hasParts ? Object.entries(value as object).slice(0, partsMax) : [];
  return { type, parts: Object.fromEntries(entries.map(([key, part]) => [key, outlineOf(part, depth + 1)])) };
};

/** A field that starts without a value can hold any type later. */
const unknownTypes = [typeName(null), typeName(undefined)];

const differenceAt = (path: string, was: Outline, now: Outline): string | undefined => {
  const place = path === '' ? 'the state' : `the field ${path}`;
  if (unknownTypes.includes(was.type) || unknownTypes.includes(now.type)) return undefined;
  if (was.type !== now.type) return `${place} is now ${now.type}, but ${was.type} in the stored data`;
  const isArray = now.type === typeName([]);
  for (const key of Object.keys({ ...now.parts, ...was.parts })) {
    const field = isArray ? `${path}[${key}]` : `${path}${path && '.'}${key}`;
    const before = was.parts[key];
    const after = now.parts[key];
    if (before === undefined && !isArray) return `the state now has the field ${field}, which the stored data lacks`;
    if (after === undefined && !isArray) return `the state no longer has the field ${field}, which the stored data has`;
    const difference = before && after && differenceAt(field, before, after);
    if (difference !== undefined) return difference;
  }
  return undefined;
};

/** Why code with the shape `now` cannot take over the data of code with the shape `was`, if it cannot. */
export const shapeChange = (was: DataShape, now: DataShape): string | undefined => {
  if (was.version !== now.version) return undefined;
  const label = was.labels.find((one) => !now.labels.includes(one));
  if (label !== undefined) return `the label ${label} is gone, and a stored process may wait at it`;
  return was.states.map((state, i) => differenceAt('', state, now.states[i] ?? state)).find(Boolean);
};
