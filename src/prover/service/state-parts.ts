/** The parts of a state's type as JavaScript expressions, from which lemmas are written. */
import type * as V from '../interpreter/values.js';
import type { Alternative, KeyForm, Type } from '../state/types.js';

/** An expression that is defined unless one of its `guards` holds. */
export interface Guarded {
  readonly code: string;
  readonly guards: readonly string[];
}

export interface Scalar extends Guarded {
  readonly unit: object;
  readonly isKey?: boolean;
  readonly isBigint?: boolean;
}

/** A test that tells the alternatives of a field apart. */
export interface Case extends Guarded {
  readonly not: string;
  /** Whether it tests the fields that an object has. */
  readonly isVariant?: boolean;
}

export interface Table extends Scalar {
  readonly item: Type;
  /** Absent for an array. */
  readonly key?: { readonly type: V.KeyType; readonly unit: object; readonly forms: readonly KeyForm[] };
}

/** What can be reached from one expression without a key. */
export interface Parts {
  readonly number: Scalar[];
  readonly string: Scalar[];
  readonly bytes: Scalar[];
  readonly cases: Case[];
  readonly tables: Table[];
}

export const literalCode = (value: unknown): string =>
  typeof value === 'string' ? `'${JSON.stringify(value).slice(1, -1).replaceAll("'", "\\'")}'` : String(value);

const fieldCode = (base: string, name: string): string =>
  /^[A-Za-z_$][\w$]*$/.test(name) ? `${base}.${name}` : `${base}[${literalCode(name)}]`;

const isLiteral = (code: string, value: V.Plain): Pick<Case, 'code' | 'not'> => ({
  code: `${code} === ${literalCode(value)}`,
  not: `${code} !== ${literalCode(value)}`,
});

/** The test for `other`, as opposed to `one`. */
const testFor = (code: string, one: Alternative, other: Alternative): string => {
  if (other.is === 'literal') return isLiteral(code, other.value).code;
  if (other.is !== 'object' || one.is !== 'object')
    return `typeof ${code} === '${other.is === 'float' ? 'number' : other.is}'`;
  const own = one.fields.keys().find((name) => !other.fields.has(name));
  if (own !== undefined) return `!(${literalCode(own)} in ${code})`;
  return `${literalCode(other.fields.keys().find((name) => !one.fields.has(name)))} in ${code}`;
};

export const partsOf = (
  type: Type,
  code: string,
  guards: readonly string[] = [],
  found: Parts = { number: [], string: [], bytes: [], cases: [], tables: [] },
): Parts => {
  const options = type.alternatives;
  for (const one of options) {
    const excluded = [...new Set(options.filter((other) => other !== one).map((other) => testFor(code, one, other)))];
    if (one.is === 'boolean' || (one.is === 'literal' && options.length > 1))
      found.cases.push({ ...isLiteral(code, one.is === 'literal' ? one.value : true), guards });
    if (one.is === 'number' || one.is === 'bigint' || one.is === 'string')
      found[one.is === 'string' ? 'string' : 'number'].push({
        code,
        isBigint: one.is === 'bigint',
        unit: type,
        guards: options.length > 1 ? [...guards, `typeof ${code} !== '${one.is}'`] : guards,
      });
    if (one.is === 'bytes') found.bytes.push({ code, unit: type, guards: [...guards, ...excluded] });
    if ((one.is === 'dict' || one.is === 'list') && one.item.alternatives.length > 0) {
      const key =
        one.is === 'dict' && one.keyType
          ? { key: { type: one.keyType, unit: one.keyUnit, forms: [...one.keyForms.values()] } }
          : {};
      found.tables.push({ code, unit: type, guards: [...guards, ...excluded], item: one.item, ...key });
    }
    if (one.is !== 'object') continue;
    if (options.some((other) => other !== one && other.is === 'object'))
      found.cases.push({
        isVariant: true,
        code: `!(${excluded.join(' || ')})`,
        not: `(${excluded.join(' || ')})`,
        guards,
      });
    for (const [name, field] of one.fields) partsOf(field, fieldCode(code, name), [...guards, ...excluded], found);
  }
  return found;
};

export const clause = (guards: readonly string[], claim: string): string =>
  [...new Set([...guards, claim])].join(' || ');

/** The parts of a row whose key and value have these names. */
export const rowOf = (table: Table, key: string, value: string): Parts => {
  const row = partsOf(table.item, value);
  if (table.key) row[table.key.type].unshift({ code: key, unit: table.key.unit, guards: [], isKey: true });
  return row;
};

export const everyRow = (table: Table, body: string, key: string, value: string): string =>
  clause(
    table.guards,
    table.key
      ? `[...${table.code}].every(([${key}, ${value}]) => ${body})`
      : `${table.code}.every((${value}) => ${body})`,
  );

export const valuesOf = ({ code, key }: Table): string => (key ? `[...${code}.values()]` : code);

export const sizeOf = ({ code, key, guards, unit }: Table): Scalar => ({
  code: `${code}.${key ? 'size' : 'length'}`,
  guards,
  unit,
});
