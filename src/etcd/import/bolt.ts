/**
 * Reads the file of `etcdctl snapshot save`: a little-endian bbolt database, followed by its SHA-256. It holds one leaf
 * at a time. Every offset is checked, because etcd also puts a valid hash on a database that its own disk has damaged.
 * The file `member/snap/db` of etcd's data directory is the same database without the hash.
 */
import { createHash } from 'node:crypto';
import { damaged, ImportRefusal } from './refusal.js';

/** Random access to a file. `read` returns fewer bytes only at the end. */
export interface ByteSource {
  readonly size: number;
  read(at: number, length: number): Buffer;
}

/** An element of a bucket. Both buffers are views of their leaf. */
export interface Entry {
  readonly key: Buffer;
  readonly value: Buffer;
}

const magic = 0xed0cdaed;
const formatVersion = 2;
const hashBytes = 32;

/** The size of the header of a page, of an element, and of a bucket. */
const headerBytes = 16;

const pageFields = { flags: 8, count: 10, overflow: 12 } as const;
const metaFields = {
  magic: 16,
  version: 20,
  pageBytes: 24,
  root: 32,
  pages: 56,
  transaction: 64,
  checksum: 72,
  end: 80,
} as const;
const pageKinds = { branch: 1, leaf: 2 } as const;

/** A leaf spans several pages only for a few large values. */
const nodeBytesMax = 64 * 2 ** 20;
const depthMax = 32;

const u64 = (bytes: Buffer, at: number): number => bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;

/** Whether the file starts like a bbolt database. */
export const isBolt = (source: ByteSource): boolean => {
  const head = source.read(metaFields.magic, 4);
  return head.length === 4 && head.readUInt32LE() === magic;
};

/** The offsets of the headers of a node's elements. */
const elementsOf = (node: Buffer): number[] => {
  const length = node.length < headerBytes ? Infinity : node.readUInt16LE(pageFields.count);
  if (headerBytes * (length + 1) > node.length) throw damaged('a page has more elements than fit into it');
  return Array.from({ length }, (_, i) => headerBytes * (i + 1));
};

const childrenOf = (branch: Buffer): number[] => {
  const elements = elementsOf(branch);
  // The first key follows the last element, so a count that is too low shows.
  if (elements.length === 0 || branch.readUInt32LE(headerBytes) !== headerBytes * elements.length)
    throw damaged('a branch has the wrong number of elements');
  return elements.map((at) => u64(branch, at + 8));
};

const entriesOf = (leaf: Buffer): Entry[] => {
  const elements = elementsOf(leaf);
  if (leaf.readUInt16LE(pageFields.flags) !== pageKinds.leaf) throw damaged('a page has the wrong type');
  let end = headerBytes * (elements.length + 1);
  return elements.map((at) => {
    const keyAt = at + leaf.readUInt32LE(at + 4);
    const valueAt = keyAt + leaf.readUInt32LE(at + 8);
    // bbolt leaves no gaps. One means that a count or a size is too low, which would silently drop records.
    if (keyAt !== end) throw damaged('the elements of a page overlap or have gaps');
    end = valueAt + leaf.readUInt32LE(at + 12);
    if (end > leaf.length) throw damaged('an element lies outside its page');
    return { key: leaf.subarray(keyAt, valueAt), value: leaf.subarray(valueAt, end) };
  });
};

const hashOf = (source: ByteSource, end: number): Buffer => {
  const chunkBytes = 2 ** 20;
  const hash = createHash('sha256');
  for (let at = 0; at < end; at += chunkBytes) hash.update(source.read(at, Math.min(chunkBytes, end - at)));
  return hash.digest();
};

/** The FNV-1a hash with which bbolt protects a meta page. */
const checksumOf = (meta: Buffer): bigint =>
  meta
    .subarray(metaFields.magic, metaFields.checksum)
    .reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n);

/**
 * The meta page of the last transaction; transactions write the two in turn. Unlike bbolt, this does not fall back on
 * the other page if one is damaged, because that would silently drop a transaction.
 */
const newestMeta = (source: ByteSource, pageBytes: number): Buffer => {
  const [first, second] = [0, pageBytes].map((at) => {
    const meta = source.read(at, metaFields.end);
    if (meta.length < metaFields.end || meta.readBigUInt64LE(metaFields.checksum) !== checksumOf(meta))
      throw damaged('the checksum of a meta page does not match');
    return meta;
  }) as [Buffer, Buffer];
  return u64(second, metaFields.transaction) > u64(first, metaFields.transaction) ? second : first;
};

/** A verified snapshot. The constructor and all methods throw an `ImportRefusal`. */
export class BoltFile {
  /** The SHA-256, in hexadecimal. */
  readonly digest: string;
  /** Whether the file ends with that hash. Otherwise only its structure is verified. */
  readonly hasHash: boolean;
  readonly #source: ByteSource;
  readonly #pageBytes: number;
  readonly #pages: number;
  readonly #root: number;

  constructor(source: ByteSource, allowsUnhashed = false) {
    const first = source.read(0, metaFields.end);
    if (first.length < metaFields.end || !isBolt(source)) throw damaged('its header is incomplete');
    this.#source = source;
    this.#pageBytes = first.readUInt32LE(metaFields.pageBytes);
    if (first.readUInt32LE(metaFields.version) !== formatVersion || this.#pageBytes < 512)
      throw damaged('its header has an unknown version or page size');
    const isWholePages = source.size % this.#pageBytes === 0;
    this.hasHash = !(allowsUnhashed && isWholePages);
    // In a snapshot, both meta pages describe the same tree.
    const meta = this.hasHash ? first : newestMeta(source, this.#pageBytes);
    this.#pages = u64(meta, metaFields.pages);
    this.#root = u64(meta, metaFields.root);
    const dataBytes = this.#pages * this.#pageBytes;
    if (this.hasHash && source.size >= dataBytes && isWholePages)
      throw new ImportRefusal(
        "has no checksum. A file from etcd's data directory may lack recent writes, so create one with `etcdctl snapshot save`. If etcd no longer runs, pass --skip-hash-check",
      );
    // etcd's own file has unused pages at its end.
    if (this.hasHash ? source.size !== dataBytes + hashBytes : source.size < dataBytes)
      throw damaged(`it has ${source.size} bytes, but should have ${dataBytes + (this.hasHash ? hashBytes : 0)}`);
    const digest = hashOf(source, dataBytes);
    if (this.hasHash && !digest.equals(source.read(dataBytes, hashBytes))) throw damaged('its SHA-256 does not match');
    this.digest = digest.toString('hex');
  }

  /** Whether there is a top-level bucket of this name. */
  has(bucket: string): boolean {
    return this.#headerOf(bucket) !== undefined;
  }

  /** The value of a key in a small bucket. */
  get(bucket: string, key: string): Buffer | undefined {
    const wanted = Buffer.from(key);
    for (const entry of this.entries(bucket)) if (entry.key.equals(wanted)) return entry.value;
    return undefined;
  }

  /** The entries of a top-level bucket by key; none if it does not exist. */
  *entries(bucket: string, order: 'ascending' | 'descending' = 'ascending'): Generator<Entry, void> {
    const header = this.#headerOf(bucket);
    if (header === undefined) return;
    if (header.length < headerBytes) throw damaged(`the bucket "${bucket}" has no header`);
    const descends = order === 'descending';
    const root = u64(header, 0);
    let previous: Buffer | undefined;
    // A small bucket has its only leaf behind its header.
    for (const leaf of root === 0 ? [header.subarray(headerBytes)] : this.#leaves(root, descends)) {
      for (const entry of descends ? entriesOf(leaf).reverse() : entriesOf(leaf)) {
        if (previous !== undefined && entry.key.compare(previous) !== (descends ? -1 : 1))
          throw damaged(`the bucket "${bucket}" is out of order`);
        previous = entry.key;
        yield entry;
      }
    }
  }

  #headerOf(bucket: string): Buffer | undefined {
    const name = Buffer.from(bucket);
    for (const leaf of this.#leaves(this.#root, false))
      for (const { key, value } of entriesOf(leaf)) if (key.equals(name)) return value;
    return undefined;
  }

  *#leaves(root: number, descends: boolean): Generator<Buffer, void> {
    // The pages that are left to visit at each level, last one first.
    const levels = [[root]];
    let bytesLeft = this.#source.size;
    while (levels.length > 0) {
      const page = levels.at(-1)?.pop();
      if (page === undefined) {
        levels.pop();
        continue;
      }
      const node = this.#node(page);
      bytesLeft -= node.length;
      if (bytesLeft < 0 || levels.length > depthMax) throw damaged('its pages do not form a tree');
      if (node.readUInt16LE(pageFields.flags) === pageKinds.branch) {
        const children = childrenOf(node);
        levels.push(descends ? children : children.reverse());
      } else yield node;
    }
  }

  /** A page with its overflow pages. */
  #node(page: number): Buffer {
    const first = this.#read(page, 1);
    if (u64(first, 0) !== page) throw damaged(`page ${page} has the number of another page`);
    const overflow = first.readUInt32LE(pageFields.overflow);
    return overflow === 0 ? first : this.#read(page, 1 + overflow);
  }

  #read(page: number, count: number): Buffer {
    const length = count * this.#pageBytes;
    if (page + count > this.#pages) throw damaged(`page ${page} lies outside the file`);
    if (length > nodeBytesMax) throw damaged(`page ${page} has more than ${nodeBytesMax} bytes`);
    const bytes = this.#source.read(page * this.#pageBytes, length);
    if (bytes.length < length) throw damaged('it was truncated while it was being read');
    return bytes;
  }
}
