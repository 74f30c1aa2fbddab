/** The stored form of a state (docs/services.md): it is frozen, it has no -0, and no object is in two places. */
import * as V from '../interpreter/values.js';
import * as T from '../logic/terms.js';

/** The path of a field of the state itself. */
export const pathOfField = (name: string): string => `/${JSON.stringify(name)}`;

const below = ({ state, path, keys }: V.Identity, step: string, ...more: readonly T.Term[]): V.Identity => ({
  state,
  path: `${path}${step}`,
  keys: [...keys, ...more],
});

const storedRows = <R extends Pick<V.Rows, 'at'>>(rows: R, placeOf: (key: T.Term) => V.Identity): R => ({
  ...rows,
  at: (key: T.Term) => {
    const item = rows.at(key);
    return item === V.dropped ? item : storedAt(item, placeOf(key));
  },
});

const copyOf = (value: V.Obj | V.Seq | V.Dict, at: V.Identity): V.Obj | V.Seq | V.Dict => {
  if (value instanceof V.Obj)
    return new V.Obj([...value.fields].map(([name, field]) => [name, storedAt(field, below(at, pathOfField(name)))]));
  if (value instanceof V.Seq) {
    const parts = value.parts.map((part, i) => {
      const placeOf = (key: T.Term): V.Identity => below(at, '/[]', T.int(i), key);
      return V.isRows(part) ? storedRows(part, placeOf) : { value: storedAt(part.value, placeOf(T.ZERO)) };
    });
    return new V.Seq(parts, value.isOrdered, value.kind);
  }
  const placeOf = (key: T.Term): V.Identity => below(at, '/{}', key);
  const writes = value.writes.map(({ key, value: item }) => ({
    key,
    value: storedAt(item, placeOf(V.termOf(key))),
  }));
  return Object.assign(new V.Dict(value.kind, value.base && storedRows(value.base, placeOf), writes), {
    home: at.path,
  });
};

const storedAt = (held: V.Held, at: V.Identity): V.Held => {
  if (V.isPlain(held)) return held === 0 ? 0 : held;
  if (held instanceof V.Sym) return new V.Sym(held.type, held.unchecked);
  const force = (): V.Held => {
    const value = V.force(held);
    if (!V.isContainer(value)) return V.isPlain(value) || value instanceof V.Sym ? storedAt(value, at) : value;
    return Object.assign(V.fixed(copyOf(value, at)), { identity: at });
  };
  return new V.Lazy(force, held instanceof V.Lazy ? held.type : undefined);
};

/** `state` must not change any more, and its type must have been widened, which demands that its numbers are exact. */
export const stored = (state: V.Held): V.Held => storedAt(state, { state: {}, path: '', keys: [] });
