/**
 * Diffs two tries against their earlier versions in a single traversal. Tries with equal keys have the same shape, so a
 * replaced value has the same position in all four, and needs no hashing or lookup.
 */
import type { OnReplaced } from '../map-value.js';
import type { MapKey } from './hash.js';
import { bucketLevel, childAt, entriesEnd, firstEntry, isShapedLike, keyAt, type Node, valueAt } from './node.js';
import { diffTries } from './walk.js';

/** Whether both nodes hold the same thing at index `at`. `===` would dereference both objects, a likely cache miss. */
const share = <K extends MapKey, V>(a: Node<K, V>, b: Node<K, V>, at: number): boolean => Object.is(a[at], b[at]);

/** One walk; see `MapValue.diffBeside`. */
export class PairedDiff<K extends MapKey, V> {
  /** The changed keys on each side that were not passed to `onReplaced`. */
  readonly aKeys: K[] = [];
  readonly bKeys: K[] = [];
  readonly #onReplaced: OnReplaced<V>;

  constructor(onReplaced: OnReplaced<V>) {
    this.#onReplaced = onReplaced;
  }

  /** Traverses four corresponding nodes. Returns `false` as soon as `onReplaced` does. */
  walk(aBefore: Node<K, V>, a: Node<K, V>, bBefore: Node<K, V>, b: Node<K, V>, level: number): boolean {
    if (level === bucketLevel || !(isShapedLike(a, aBefore) && isShapedLike(a, b) && isShapedLike(b, bBefore))) {
      diffTries(a, aBefore, level, this.aKeys);
      diffTries(b, bBefore, level, this.bKeys);
      return true;
    }
    const end = entriesEnd(a);
    for (let at = firstEntry; at < end; at += 2) {
      const hasKeys = Object.is(a[at], aBefore[at]) && Object.is(b[at], bBefore[at]);
      if (hasKeys && Object.is(a[at + 1], aBefore[at + 1]) && Object.is(b[at + 1], bBefore[at + 1])) continue;
      if (hasKeys && share(a, b, at)) {
        if (!this.#onReplaced(valueAt(aBefore, at), valueAt(a, at), valueAt(bBefore, at), valueAt(b, at))) return false;
      } else {
        addChanged(aBefore, a, at, this.aKeys);
        addChanged(bBefore, b, at, this.bKeys);
      }
    }
    for (let at = a.length - 1; at >= end; at--) {
      if (Object.is(a[at], aBefore[at]) && Object.is(b[at], bBefore[at])) continue;
      if (!this.walk(childAt(aBefore, at), childAt(a, at), childAt(bBefore, at), childAt(b, at), level + 1))
        return false;
    }
    return true;
  }
}

const addChanged = <K extends MapKey, V>(before: Node<K, V>, after: Node<K, V>, at: number, out: K[]): void => {
  if (!share(after, before, at)) out.push(keyAt(after, at), keyAt(before, at));
  else if (!share(after, before, at + 1)) out.push(keyAt(after, at));
};
