/**
 * An in-memory disk with realistic failures. A power failure can drop, truncate or leave holes in unsynced data, and
 * can undo unsynced directory changes. After a failed sync, the data is still readable but is not durable (Rebello et
 * al., Can Applications Recover from fsync Failures?, ATC 2020).
 */
import { dirname } from 'node:path';
import type { Disk } from '../../../host/disk.js';
import type { Random } from '../../../platform/random.js';

/** A file's contents. All writes append, except `overwrite`. */
interface Inode {
  bytes: Buffer;
  length: number;
  /** The end of the preallocated zeros, if greater than `length`. */
  zerosEnd: number;
  /** The length of the synced prefix. */
  synced: number;
  /** The length of the prefix that was already synced before the latest sync. */
  settled: number;
  /** Ranges below `synced` that are not durable, because their sync failed. */
  readonly lost: (readonly [from: number, end: number])[];
  /** The durable contents, if the file was overwritten since its last sync. */
  stale?: Buffer | undefined;
}

/** An atomic change of directory entries, which may not be durable yet. */
type NameChange = ReadonlyMap<string, Inode | undefined>;

/** The randomness needed to simulate a power failure. */
export type Chances = Pick<Random, 'int' | 'chance'>;

/** The errors with which each kind of call may fail at any time. */
export const sporadicErrors = {
  stat: ['EIO'],
  list: ['EIO', 'EMFILE'],
  mkdir: ['EIO', 'ENOSPC'],
  open: ['EIO', 'EMFILE'],
  read: ['EIO'],
  write: ['EIO', 'ENOSPC', 'EDQUOT', 'EROFS'],
  sync: ['EIO', 'ENOSPC'],
  close: ['EIO'],
  rename: ['EIO', 'ENOSPC'],
  remove: ['EIO', 'EROFS'],
} as const;

type Call = keyof typeof sporadicErrors;

/** Hooks that control a disk's latency and errors. */
export interface DiskManners {
  /** Calls back when a sync has ended. */
  readonly afterSync: (callback: () => void) => void;
  /** The error code with which a call fails, or `undefined` if it succeeds. */
  readonly refusal: (call: 'write' | 'sync') => 'EIO' | 'ENOSPC' | undefined;
  /** Like `refusal`, but for every kind of call. */
  readonly sporadicError?: (call: Call) => string | undefined;
  /** How many of `length` bytes a read or a write transfers. By default, all. */
  readonly transferred?: (length: number) => number;
  /** Called before and after each mutating call, except `preallocate`. */
  readonly onCall?: (call: string, when: 'before' | 'after') => void;
}

/** How a disk may fail its node: its syncs or its writes are refused, or a sync takes long. */
export type DiskFault = 'EIO' | 'ENOSPC' | 'stall';

/** A disk without faults, whose syncs complete immediately. */
export const goodManners: DiskManners = { afterSync: (callback) => callback(), refusal: () => undefined };

const sectorBytes = 512;

const sectorAt = (at: number): number => at - (at % sectorBytes);

const failure = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code });

export class SimulatedDisk implements Disk {
  manners: DiskManners;
  /** The visible directory entries, and the durable ones. */
  readonly #now: Map<string, Inode>;
  readonly #onDisk: Map<string, Inode>;
  /** Changes of names that are not on the disk yet, in their order. */
  #changes: NameChange[] = [];
  readonly #open = new Map<number, Inode>();
  #files = 0;

  constructor(manners: DiskManners = goodManners, files: ReadonlyMap<string, Inode> = new Map()) {
    this.manners = manners;
    this.#now = new Map(files);
    this.#onDisk = new Map(files);
  }

  exists(path: string): boolean {
    this.#mayFail('stat');
    return this.#now.has(path);
  }

  names(folder: string): readonly string[] {
    this.#mayFail('list');
    return [...this.#now.keys()]
      .filter((path) => dirname(path) === folder)
      .map((path) => path.slice(folder.length + 1));
  }

  makeFolder(): void {
    this.#mayFail('mkdir');
  }

  syncFolder(): void {
    this.#changing('syncFolder', () => {
      this.#refuse('sync');
      for (const change of this.#changes) rename(this.#onDisk, change);
      this.#changes = [];
    });
  }

  syncFolderLater(_: string, done: (error: NodeJS.ErrnoException | null) => void): void {
    // This sync does not cover later changes.
    const covered = new Set(this.#changes);
    this.#later(done, () =>
      this.#changing('syncFolder', () => {
        this.#refuse('sync');
        for (const change of this.#changes) if (covered.has(change)) rename(this.#onDisk, change);
        this.#changes = this.#changes.filter((change) => !covered.has(change));
      }),
    );
  }

  open(path: string, how: 'r' | 'w' | 'wx'): number {
    this.#mayFail('open');
    const file = ++this.#files;
    const found = this.#now.get(path);
    if (how === 'r') {
      if (found === undefined) throw failure('ENOENT');
      this.#open.set(file, found);
      return file;
    }
    if (how === 'wx' && found !== undefined) throw failure('EEXIST');
    this.#changing('open', () => {
      const inode: Inode = { bytes: Buffer.alloc(256), length: 0, zerosEnd: 0, synced: 0, settled: 0, lost: [] };
      this.#name(new Map([[path, inode]]));
      this.#open.set(file, inode);
    });
    return file;
  }

  size(file: number): number {
    this.#mayFail('stat');
    const { length, zerosEnd } = this.#inode(file);
    return Math.max(length, zerosEnd);
  }

  read(file: number, bytes: Uint8Array, from: number, length: number, position: number): number {
    const inode = this.#inode(file);
    this.#mayFail('read');
    const available = Math.min(length, Math.max(inode.length, inode.zerosEnd) - position);
    if (available <= 0) return 0;
    const read = this.#transferred(available);
    bytes.set(inode.bytes.subarray(position, position + read), from);
    return read;
  }

  write(file: number, bytes: Uint8Array, from: number, wanted: number): number {
    const length = this.#transferred(wanted);
    const inode = this.#inode(file);
    this.#changing('write', () => {
      this.#refuse('write');
      const end = inode.length + length;
      if (end > inode.bytes.length) inode.bytes = Buffer.concat([inode.bytes], 2 * end);
      inode.bytes.set(bytes.subarray(from, from + length), inode.length);
      inode.length = end;
    });
    return length;
  }

  /** Writes in place, or right at the end. */
  overwrite(file: number, bytes: Uint8Array, position: number): void {
    const inode = this.#inode(file);
    if (position >= inode.length) {
      for (let at = 0; at < bytes.length;) at += this.write(file, bytes, at, bytes.length - at);
      return;
    }
    this.#changing('write', () => {
      this.#refuse('write');
      inode.stale ??= Buffer.from(inode.bytes.subarray(0, inode.synced));
      inode.bytes.set(bytes, position);
    });
  }

  // Needs no crash points of its own: those of the preceding write and the following sync cover it.
  preallocate(file: number, written: number, length: number): void {
    const inode = this.#inode(file);
    this.#refuse('write');
    inode.zerosEnd = written + this.#transferred(length);
    if (inode.zerosEnd > inode.bytes.length) inode.bytes = Buffer.concat([inode.bytes], 2 * inode.zerosEnd);
    inode.bytes.fill(0, written, inode.zerosEnd);
  }

  sync(file: number): void {
    this.#changing('sync', () => this.#bring(this.#inode(file), this.#inode(file).length));
  }

  syncLater(file: number, done: (error: NodeJS.ErrnoException | null) => void): void {
    const inode = this.#inode(file);
    // This sync does not cover later writes.
    const { length } = inode;
    this.#later(done, () => this.#changing('sync', () => this.#bring(inode, length)));
  }

  #later(done: (error: NodeJS.ErrnoException | null) => void, sync: () => void): void {
    this.manners.afterSync(() => {
      try {
        sync();
      } catch (error) {
        done(error as NodeJS.ErrnoException);
        return;
      }
      done(null);
    });
  }

  close(file: number): void {
    // As on Linux, the descriptor is released even if the call fails.
    this.#open.delete(file);
    this.#mayFail('close');
  }

  rename(from: string, to: string): void {
    const inode = this.#now.get(from);
    if (inode === undefined) throw failure('ENOENT');
    this.#mayFail('rename');
    this.#changing('rename', () =>
      this.#name(
        new Map([
          [from, undefined],
          [to, inode],
        ]),
      ),
    );
  }

  remove(path: string): void {
    if (!this.#now.has(path)) throw failure('ENOENT');
    this.#mayFail('remove');
    this.#changing('remove', () => this.#name(new Map([[path, undefined]])));
  }

  /** A copy of the disk after a process crash, which loses nothing. */
  afterProcessEnd(): SimulatedDisk {
    const copy = (inode: Inode): Inode => ({ ...inode, bytes: Buffer.from(inode.bytes), lost: [...inode.lost] });
    return new SimulatedDisk(goodManners, new Map([...this.#now].map(([path, inode]) => [path, copy(inode)] as const)));
  }

  /** A copy of the disk after a process crash and a complete write-back of the page cache. */
  afterWriteBack(): SimulatedDisk {
    const disk = this.afterProcessEnd();
    for (const inode of disk.#now.values()) Object.assign(inode, { synced: inode.length, lost: [], stale: undefined });
    return disk;
  }

  /** Removes the bytes of a file from `at` on. */
  cutAt(path: string, at: number): void {
    const inode = this.#now.get(path) as Inode;
    inode.bytes.fill(0, at);
    Object.assign(inode, { length: at, synced: at, settled: Math.min(inode.settled, at), zerosEnd: 0 });
  }

  flipBit(path: string, at: number, bit: number): void {
    const { bytes } = this.#now.get(path) as Inode;
    bytes[at] = (bytes[at] as number) ^ (1 << bit);
  }

  /** A copy of the disk after a power failure. */
  afterPowerLoss(random: Chances): SimulatedDisk {
    const files = new Map(this.#onDisk);
    // Most file systems persist a prefix of the directory changes, but that order is not guaranteed.
    const came = random.int(0, this.#changes.length);
    const inOrder = random.chance(0.5);
    for (const [i, change] of this.#changes.entries())
      if (inOrder ? i < came : random.chance(0.5)) rename(files, change);
    const left = new Map<Inode, Inode>();
    for (const inode of new Set(files.values())) left.set(inode, afterPowerLoss(inode, random));
    return new SimulatedDisk(
      goodManners,
      new Map([...files].map(([path, inode]) => [path, left.get(inode) as Inode] as const)),
    );
  }

  /**
   * Flips a bit, or overwrites a sector with another (a misdirected write). Returns the damaged file's path, if any.
   * The data of the latest sync is spared, because damage there looks like a torn write.
   */
  damage(random: Random): string | undefined {
    const files = [...this.#now].filter(([, { settled }]) => settled > 0);
    if (files.length === 0) return undefined;
    const [path, { bytes, settled }] = random.pick(files);
    const at = random.int(0, settled - 1);
    if (random.chance(0.5)) bytes[at] = (bytes[at] as number) ^ (1 << random.int(0, 7));
    else {
      const [, other] = random.pick(files);
      const [from, to] = [sectorAt(random.int(0, other.settled - 1)), sectorAt(at)];
      other.bytes.copy(bytes, to, from, from + Math.min(sectorBytes, settled - to));
    }
    return path;
  }

  #name(change: NameChange): void {
    rename(this.#now, change);
    this.#changes.push(change);
  }

  #inode(file: number): Inode {
    const inode = this.#open.get(file);
    if (inode === undefined) throw failure('EBADF');
    return inode;
  }

  #bring(inode: Inode, length: number): void {
    const from = inode.synced;
    inode.settled = from;
    inode.synced = Math.max(from, length);
    try {
      this.#refuse('sync');
    } catch (error) {
      if (length > from) inode.lost.push([from, length]);
      throw error;
    }
    inode.stale = undefined;
  }

  #refuse(call: 'write' | 'sync'): void {
    const code = this.manners.refusal(call);
    if (code !== undefined) throw failure(code);
    this.#mayFail(call);
  }

  #mayFail(call: Call): void {
    const code = this.manners.sporadicError?.(call);
    if (code !== undefined) throw failure(code);
  }

  #transferred(length: number): number {
    return length > 1 ? (this.manners.transferred?.(length) ?? length) : length;
  }

  #changing(call: string, change: () => void): void {
    this.manners.onCall?.(call, 'before');
    change();
    this.manners.onCall?.(call, 'after');
  }
}

const rename = (names: Map<string, Inode>, change: NameChange): void => {
  for (const [path, inode] of change) {
    if (inode === undefined) names.delete(path);
    else names.set(path, inode);
  }
};

/** A file after a power failure. Unsynced data may be kept, truncated or zeroed. */
const afterPowerLoss = (inode: Inode, random: Chances): Inode => {
  const { bytes: before, length, zerosEnd, synced, settled, lost, stale } = inode;
  const whole = random.chance(0.3);
  const end = whole ? length : random.int(synced, length);
  const bytes = Buffer.concat([before.subarray(0, end)], Math.max(end, zerosEnd));
  // A later part may be there without an earlier one.
  if (random.chance(0.3)) bytes.fill(0, synced, random.int(synced, end));
  if (stale !== undefined && !whole) {
    const tornAt = random.int(0, stale.length);
    stale.copy(bytes, tornAt, tornAt);
  }
  for (const [from, to] of lost) bytes.fill(0, from, Math.min(to, end));
  return { bytes, length: end, zerosEnd, synced: end, settled: Math.min(settled, end), lost: [] };
};
