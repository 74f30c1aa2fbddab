/**
 * The changes of two tries, in one walk over both and what they were before. Tries of equal keys have one shape, so a
 * value that was replaced stands at the same place in all four, and nothing is hashed or looked up.
 */
import type { OnReplaced } from '../map-value.js';
import type { MapKey } from './hash.js';
import { bucketLevel, type Node } from './node.js';
import { diffTries } from './walk.js';

const isShapedLike = <K extends MapKey, V>(a: Node<K, V>, b: Node<K, V>): boolean =>
  a.dataMap === b.dataMap && a.nodeMap === b.nodeMap;

/** Whether entry `i` is what it was. By `Object.is`: `===` of two objects reads both, which may lie cold in memory. */
const isKept = <K extends MapKey, V>(before: Node<K, V>, after: Node<K, V>, i: number): boolean =>
  Object.is(after.values[i], before.values[i]) && hasKeyOf(before, after, i);

const hasKeyOf = <K extends MapKey, V>(a: Node<K, V>, b: Node<K, V>, i: number): boolean =>
  a.keys === b.keys || a.keys[i] === b.keys[i];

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
    const sharesEntries =
      a.values === aBefore.values && a.keys === aBefore.keys && b.values === bBefore.values && b.keys === bBefore.keys;
    if (!sharesEntries && !this.#entries(aBefore, a, bBefore, b)) return false;
    for (let i = 0; i < a.children.length; i++) {
      if (Object.is(a.children[i], aBefore.children[i]) && Object.is(b.children[i], bBefore.children[i])) continue;
      if (!this.walk(aBefore.children[i]!, a.children[i]!, bBefore.children[i]!, b.children[i]!, level + 1))
        return false;
    }
    return true;
  }

  #entries(aBefore: Node<K, V>, a: Node<K, V>, bBefore: Node<K, V>, b: Node<K, V>): boolean {
    for (let i = 0; i < a.keys.length; i++) {
      const isKeptInA = isKept(aBefore, a, i);
      const isKeptInB = isKept(bBefore, b, i);
      if (isKeptInA && isKeptInB) continue;
      if (hasKeyOf(aBefore, a, i) && hasKeyOf(bBefore, b, i) && hasKeyOf(a, b, i)) {
        if (!this.#onReplaced(aBefore.values[i]!, a.values[i]!, bBefore.values[i]!, b.values[i]!)) return false;
        continue;
      }
      if (!isKeptInA) addKeysAt(aBefore, a, i, this.aKeys);
      if (!isKeptInB) addKeysAt(bBefore, b, i, this.bKeys);
    }
    return true;
  }
}

const addKeysAt = <K extends MapKey, V>(before: Node<K, V>, after: Node<K, V>, i: number, out: K[]): void => {
  out.push(after.keys[i]!);
  if (!hasKeyOf(before, after, i)) out.push(before.keys[i]!);
};
