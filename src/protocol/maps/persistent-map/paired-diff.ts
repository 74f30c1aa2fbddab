/**
 * The changes of two tries, in one walk over both and what they were before. Tries of equal keys have one shape, so a
 * value that was replaced stands at the same place in all four, and nothing is hashed or looked up.
 */
import type { OnReplaced } from '../map-value.js';
import type { MapKey } from './hash.js';
import { bucketLevel, childAt, entriesEnd, firstEntry, isShapedLike, keyAt, type Node, valueAt } from './node.js';
import { diffTries } from './walk.js';

/** Whether both have the same at a place. By `Object.is`: `===` of two objects reads both, which may lie cold. */
const share = <K extends MapKey, V>(a: Node<K, V>, b: Node<K, V>, at: number): boolean => Object.is(a[at], b[at]);

/** One walk; see `MapValue.diffBeside`. */
export class PairedDiff<K extends MapKey, V> {
  /** Keys that changed on either side, and of which `onReplaced` was not told. */
  readonly aKeys: K[] = [];
  readonly bKeys: K[] = [];
  readonly #onReplaced: OnReplaced<V>;

  constructor(onReplaced: OnReplaced<V>) {
    this.#onReplaced = onReplaced;
  }

  /** Goes through four nodes of one place; `false` where `onReplaced` said so. */
  walk(aBefore: Node<K, V>, a: Node<K, V>, bBefore: Node<K, V>, b: Node<K, V>, level: number): boolean {
    if (level === bucketLevel || !(isShapedLike(a, aBefore) && isShapedLike(a, b) && isShapedLike(b, bBefore))) {
      diffTries(a, aBefore, level, this.aKeys);
      diffTries(b, bBefore, level, this.bKeys);
      return true;
    }
    const end = entriesEnd(a);
    for (let at = firstEntry; at < end; at += 2) if (!this.#entry(aBefore, a, bBefore, b, at)) return false;
    for (let at = a.length - 1; at >= end; at--) {
      if (share(a, aBefore, at) && share(b, bBefore, at)) continue;
      if (!this.walk(childAt(aBefore, at), childAt(a, at), childAt(bBefore, at), childAt(b, at), level + 1))
        return false;
    }
    return true;
  }

  #entry(aBefore: Node<K, V>, a: Node<K, V>, bBefore: Node<K, V>, b: Node<K, V>, at: number): boolean {
    if (share(a, aBefore, at) && share(b, bBefore, at)) {
      if (share(a, aBefore, at + 1) && share(b, bBefore, at + 1)) return true;
      if (share(a, b, at))
        return this.#onReplaced(valueAt(aBefore, at), valueAt(a, at), valueAt(bBefore, at), valueAt(b, at));
    }
    addChanged(aBefore, a, at, this.aKeys);
    addChanged(bBefore, b, at, this.bKeys);
    return true;
  }
}

const addChanged = <K extends MapKey, V>(before: Node<K, V>, after: Node<K, V>, at: number, out: K[]): void => {
  if (!share(after, before, at)) out.push(keyAt(after, at), keyAt(before, at));
  else if (!share(after, before, at + 1)) out.push(keyAt(after, at));
};
