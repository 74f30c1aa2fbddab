/** Reads the properties of values. */
import { arrayMember, itemAt, iteratorMember, setMember } from './arrays.js';
import { isNamespace } from './built-ins.js';
import { liftConstant } from './lift.js';
import { dictMember } from './maps.js';
import * as P from './paths.js';
import { lengthOfBytes, stringMember } from './strings.js';
import * as V from './values.js';

export const propertyName = (key: V.Value): string => {
  if (!V.isPlain(key)) P.refuse('a property name that comes from data is not supported: use a PersistentMap');
  return String(key) === '__proto__' ? P.refuse('__proto__ is not supported') : String(key);
};

/** `object[key]`. */
export const member = (object: V.Value, key: V.Value): V.Held => {
  if (V.isNullish(object)) return P.fail(`a property of ${object} is read`);
  if (V.isArray(object) && V.isInteger(key)) return itemAt(P.read(object), key);
  const name = propertyName(key);
  if (object instanceof V.Obj) {
    if (P.read(object).fields.has(name)) return object.fields.get(name);
    return name in Object.prototype ? P.refuse(`the inherited property "${name}" is not supported`) : undefined;
  }
  if (object instanceof V.Seq && object.kind === 'array') return arrayMember(object, name);
  if (object instanceof V.Seq && object.kind === 'set') return setMember(object, name);
  if (object instanceof V.Seq) return iteratorMember(object, name);
  if (object instanceof V.Dict) return dictMember(object, name);
  if (V.typeOf(object) === 'string') return stringMember(object, name);
  if (object instanceof V.Sym && object.type === 'bytes' && name === 'length')
    return V.number(lengthOfBytes(object.unchecked));
  if (object instanceof V.Namespace && object.members.has(name)) return object.members.get(name);
  const field =
    object instanceof V.Foreign && isNamespace(object.real)
      ? Object.getOwnPropertyDescriptor(object.real, name)
      : undefined;
  if (field !== undefined && 'value' in field) return liftConstant(field.value);

  return P.refuse(`the property "${name}" of ${V.describe(object)} is not supported`);
};

/** A member that is not called at once. */
export const detached = <H extends V.Held>(value: H): H =>
  value instanceof V.Fn && value.kind === 'method' ? P.refuse('a method is used without its object') : value;

/** What `{ ...value }` copies. */
export const spreadFields = (value: V.Value): readonly (readonly [string, V.Held])[] => {
  if (value instanceof V.Obj) return [...P.read(value).fields];
  const isEmpty = V.isNullish(value) || V.typeOf(value) === 'boolean' || V.typeOf(value) === 'number';
  return isEmpty ? [] : P.refuse(`${V.describe(value)} cannot be spread into an object`);
};

/** `key in object`. */
export const hasProperty = (key: V.Value, object: V.Value): boolean => {
  const name = propertyName(key);
  if (object instanceof V.Obj) return P.read(object).fields.has(name) || name in Object.prototype;
  const isPrimitive = V.isPlain(object) || ['string', 'number', 'boolean'].includes(V.typeOf(object));
  return isPrimitive
    ? P.fail(`"in" is applied to ${V.describe(object)}`)
    : P.refuse(`"in" is not supported for ${V.describe(object)}`);
};
