/** Writes small files in the format of `etcdctl snapshot save`. Small pages give a few keys a deep tree. */
import { createHash } from 'node:crypto';

export const pageBytes = 512;

export type Pair = readonly [key: Uint8Array | string, value: Uint8Array | string];

const words = (...numbers: number[]): Buffer => Buffer.from(Uint32Array.from(numbers).buffer);

const leafOf = (pairs: readonly Pair[]): Buffer => {
  let at = 16 * pairs.length;
  const elements = pairs.map(([key, value], i) => {
    const element = words(0, at - 16 * i, key.length, value.length);
    at += key.length + value.length;
    return element;
  });
  return Buffer.concat([
    words(0, 0, 2 | (pairs.length << 16), 0),
    ...elements,
    ...pairs.flat().map((part) => Buffer.from(part)),
  ]);
};

/** A database followed by its hash. */
export const withHash = (data: Buffer): Buffer => Buffer.concat([data, createHash('sha256').update(data).digest()]);

/** The key of a change, or the value of a compaction mark. */
export const revisionKey = (revision: number, index = 0, mark = ''): Buffer => {
  const key = Buffer.from('_'.repeat(17) + mark);
  key.writeBigUInt64BE(BigInt(revision));
  key.writeBigUInt64BE(BigInt(index), 9);
  return key;
};

/** A database without its hash. Each bucket's pairs must be sorted. */
export const databaseOf = (buckets: Readonly<Record<string, readonly Pair[]>>): Buffer => {
  const nodes: Buffer[] = [];
  let pages = 2;
  const add = (node: Buffer): number => {
    const count = Math.ceil(node.length / pageBytes);
    node.writeUInt32LE(pages);
    node.writeUInt32LE(count - 1, 12);
    nodes.push(Buffer.concat([node], count * pageBytes));
    pages += count;
    return pages - count;
  };
  const tree = (pairs: readonly Pair[]): number => {
    if (pairs.length <= 4) return add(leafOf(pairs));
    const [left, right] = [tree(pairs.slice(0, pairs.length >> 1)), tree(pairs.slice(pairs.length >> 1))];
    return add(words(0, 0, 1 | (2 << 16), 0, 32, 0, left, 0, 0, 0, right, 0));
  };
  const bucket = (pairs: readonly Pair[]): Buffer =>
    pairs.length <= 2 ? Buffer.concat([Buffer.alloc(16), leafOf(pairs)]) : words(tree(pairs), 0, 0, 0);
  const root = tree(Object.entries(buckets).map(([name, pairs]) => [name, bucket(pairs)]));
  const meta = words(0, 0, 4, 0, 0xed0cdaed, 2, pageBytes, 0, root, 0, 0, 0, 0, 0, pages, 0);
  return Buffer.concat([Buffer.concat([meta], 2 * pageBytes), ...nodes]);
};
