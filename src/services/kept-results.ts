/**
 * A kept request runs on the state of a later version, whose records may have gained fields. Its clients still expect
 * the result that it declares, so the new fields are left out of it.
 */
import { isRecord } from '../protocol/values/kind.js';
import { jsonOf } from './language.js';
import { schemaOf } from './retired.js';
import { type Shape, typeOf } from './shape.js';

type Trim = (value: unknown) => unknown;

/** Returns the function that removes the fields that `shape` lacks, at any depth. It corrects no other mistake. */
export const trimmerOf = (shape: Shape): Trim => {
  switch (shape.kind) {
    case 'optional':
      return trimmerOf(shape.present);
    case 'list': {
      const trim = trimmerOf(shape.item);
      return (value) => (Array.isArray(value) ? value.map(trim) : value);
    }
    case 'struct': {
      const fields = Object.entries(shape.fields).map(([name, field]) => [name, trimmerOf(field)] as const);
      return (value) => {
        if (!isRecord(value)) return value;
        const present = fields.filter(([name]) => Object.hasOwn(value, name));
        return Object.fromEntries(present.map(([name, trim]) => [name, trim(value[name])]));
      };
    }
    case 'union': {
      const members = shape.members.map((member) => ({ trim: trimmerOf(member), fits: typeOf(schemaOf(member)).fits }));
      return (value) => {
        const fitting = members.flatMap(({ trim, fits }) => [trim(value)].filter(fits));
        // One member may have a subset of another's fields. The smaller one would lose fields that clients know.
        if (fitting.length > 1) fitting.sort((a, b) => jsonOf(b).length - jsonOf(a).length);
        return fitting.length === 0 ? value : fitting[0];
      };
    }
    default:
      return (value) => value;
  }
};
