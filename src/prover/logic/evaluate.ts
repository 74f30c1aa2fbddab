/** The value of a term in a world. No proof depends on it: it serves traces and the comparison with the real code. */
import * as T from './terms.js';

type Result = bigint | boolean;

export const evaluate = (term: T.Term, world: T.World, bound: readonly bigint[] = []): Result => {
  const done = new Map<T.Term, Result>();
  const numberOf = (part: T.Term): bigint => visit(part) as bigint;
  const keysOf = (binder: T.Binder): readonly bigint[] =>
    world.keys(T.tableOf(binder), T.arg(binder, 0).args.slice(0, -1).map(numberOf));
  const bodyAt = (binder: T.Binder, key: bigint): Result =>
    evaluate(T.arg(binder, 1), world, Object.assign([...bound], { [binder.level]: key }));
  const bodies = (binder: T.Binder): bigint[] => keysOf(binder).map((key) => bodyAt(binder, key) as bigint);
  const picked = (binder: T.Term, isFirst: boolean): bigint => {
    const keys = binder.op === 'all' ? keysOf(binder).filter((key) => !bodyAt(binder, key)) : [];
    return keys[isFirst || keys.length < 2 ? 0 : world.choose(keys.length)] ?? 0n;
  };
  const compute = (part: T.Term): Result => {
    const [a, b, c] = part.args as readonly [T.Term, T.Term, T.Term];
    switch (part.op) {
      case 'true':
      case 'false':
        return part === T.TRUE;
      case 'int':
        return part.value;
      case 'text':
        return world.codeOf(part.value);
      case 'var':
        return bound[part.level] ?? 0n;
      case 'app':
        return world.apply(part.fn, part.args.map(numberOf));
      case 'lin':
        return part.factors.reduce((total, factor, i) => total + factor * numberOf(T.arg(part, i)), part.constant);
      case 'mul':
        return numberOf(a) * numberOf(b);
      case 'div':
        return numberOf(b) > 0n ? T.floorDiv(numberOf(a), numberOf(b)) : 0n;
      case 'not':
        return !visit(a);
      case 'and':
        return part.args.every(visit);
      case 'or':
        return part.args.some(visit);
      case 'ite':
        return visit(visit(a) ? b : c);
      case 'le':
        return numberOf(a) <= 0n;
      case 'eq':
        return numberOf(a) === 0n;
      case 'all':
        return keysOf(part).every((key) => bodyAt(part, key));
      case 'sum':
        return bodies(part).reduce((total, value) => total + value, 0n);
      case 'peak':
        return bodies(part).reduce((most, value) => (value > most ? value : most), 0n);
      case 'pick':
        return picked(a, part.isFirst);
    }
  };
  const visit = (part: T.Term): Result => {
    const result = done.get(part) ?? compute(part);
    done.set(part, result);
    return result;
  };
  return visit(term);
};
