/** A total order on all values, which gives unordered collections a canonical form. */
import { type Kinded, kindOf } from '../../../protocol/values/kind.js';

const sign = <T>(a: T, b: T): number => (a < b ? -1 : a > b ? 1 : 0);

const byKey = (entries: Iterable<readonly [unknown, unknown]>) => [...entries].sort(([a], [b]) => valueOrder(a, b));

const itemsOf = ({ kind, value }: Kinded): ArrayLike<unknown> => {
  switch (kind) {
    case 'primitive':
      return [typeof value, String(value)];
    case 'map':
      return byKey(value);
    case 'object':
      return byKey(Object.entries(value));
    default:
      return value;
  }
};

/** Negative where `a` comes first, 0 for equal values. The order means nothing. Throws `UnsupportedValue`. */
export const valueOrder = (a: unknown, b: unknown): number => {
  if (a === b) return 0;
  if (typeof a === 'string' && typeof b === 'string') return sign(a, b);
  const [x, y] = [kindOf(a), kindOf(b)];
  if (x.kind !== y.kind) return sign(x.kind, y.kind);
  const [xs, ys] = [itemsOf(x), itemsOf(y)];
  let order = xs.length - ys.length;
  for (let i = 0; order === 0 && i < xs.length; i++) order = valueOrder(xs[i], ys[i]);
  return order;
};
