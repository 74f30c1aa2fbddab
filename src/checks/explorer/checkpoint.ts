/**
 * Checkpoint files hold each state's key and how it was reached, but no verdicts (see resume.ts). The layout is eight
 * magic bytes, the header's length, a JSON header, three arrays, and a CRC-32 of all these. A temporary file is synced
 * and renamed into place, so a crash or power loss during a write leaves the previous checkpoint intact.
 */
import { closeSync, fsyncSync, openSync, readFileSync, renameSync, writeSync } from 'node:fs';
import { endianness } from 'node:os';
import { dirname } from 'node:path';
import { crc32 } from 'node:zlib';
import { syncFolder } from '../../host/directories.js';
import { type CountsV1, countsOfV1, markAllAsFinal } from './checkpoint-v1.js';
import { ExploreRefusal } from './exploration.js';
import { errorWords } from './fault.js';
import type { ActionValue, StateModel } from './model.js';
import { StateKey } from './state-key.js';
import { fillSlots, StateTable, type TableMemory, tableMemory } from './state-table.js';
import { initialStatesOf } from './steps.js';
import type { ActionCount, Totals } from './totals.js';

/** The first bytes of a checkpoint. */
export const checkpointMagic = 'IKEXPLOR';
const magic = Buffer.from(checkpointMagic);

/** The version that this build writes. It also reads the earlier ones. Versions 3 and 4 changed only some keys. */
export const checkpointVersion = 4;

/** A paused search. States below `head` are expanded; those from there to `levelEnd` are at depth `level`. */
export interface Checkpoint {
  readonly memory: TableMemory;
  readonly symmetry: boolean;
  readonly head: number;
  readonly levelEnd: number;
  readonly level: number;
  readonly depth: number;
  readonly seconds: number;
  readonly counts: Counts;
}

/** The counts that a resumed search could recompute only by taking every step again. */
export type Counts = Pick<Totals, 'generated' | 'actions'>;

/** The JSON header of a checkpoint. */
export interface Header {
  readonly format: string;
  readonly version: number;
  readonly endianness: string;
  readonly model: string;
  readonly symmetry: boolean;
  readonly size: number;
  readonly head: number;
  readonly levelEnd: number;
  readonly level: number;
  readonly depth: number;
  readonly seconds: number;
  readonly generated: number;
  readonly actions: readonly (readonly [string, ActionCount])[];
}

const format = 'ironkeel-exploration';

const headerOf = (model: string, checkpoint: Checkpoint): Header => {
  const { memory, counts, symmetry, head, levelEnd, level, depth, seconds } = checkpoint;
  return {
    ...{ format, version: checkpointVersion, endianness: endianness(), model },
    ...{ symmetry, size: memory.next[0] as number, head, levelEnd, level, depth, seconds },
    ...{ generated: counts.generated, actions: [...counts.actions] },
  };
};

const bytesOf = (array: Uint32Array | Int32Array, length: number): Buffer =>
  Buffer.from(array.buffer, array.byteOffset, 4 * length);

/** Writes `checkpoint` to `path`, replacing any existing file. Throws `ExploreRefusal` on failure. */
export const saveCheckpoint = (path: string, model: string, checkpoint: Checkpoint): void => {
  const header = Buffer.from(JSON.stringify(headerOf(model, checkpoint)));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(header.length);
  const { keys, parents, via, next } = checkpoint.memory;
  const size = next[0] as number;
  const parts = [magic, length, header, bytesOf(keys, 2 * size), bytesOf(parents, size), bytesOf(via, size)];
  try {
    const file = openSync(`${path}.part`, 'w');
    try {
      let sum = 0;
      for (const part of parts) {
        sum = crc32(part, sum);
        writeAll(file, part);
      }
      const end = Buffer.alloc(4);
      end.writeUInt32LE(sum);
      writeAll(file, end);
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(`${path}.part`, path);
    syncFolder(dirname(path));
  } catch (error) {
    throw new ExploreRefusal(`The checkpoint ${path} cannot be written (${errorWords(error)}).`);
  }
};

const writeAll = (file: number, bytes: Buffer): void => {
  for (let at = 0; at < bytes.length;) at += writeSync(file, bytes, at, bytes.length - at);
};

const refuse = (path: string, why: string): never => {
  throw new ExploreRefusal(`${path} ${why}.`);
};

const read = (path: string): Buffer => {
  try {
    return readFileSync(path);
  } catch (error) {
    return refuse(path, `cannot be read (${errorWords(error)})`);
  }
};

/** A checkpoint file's header as it was written, and its table of states without the hash slots. */
export interface CheckpointFile {
  readonly header: Header | (Omit<Header, keyof Counts> & CountsV1);
  readonly memory: TableMemory;
}

/** Reads a checkpoint of any model; throws `ExploreRefusal` unless it is complete and of a known version. */
export const readCheckpointFile = (path: string): CheckpointFile => {
  const bytes = read(path);
  if (bytes.length < 16 || !bytes.subarray(0, 8).equals(magic))
    return refuse(path, 'is not a model checker checkpoint');
  const sum = crc32(bytes.subarray(0, -4));
  if (sum !== bytes.readUInt32LE(bytes.length - 4)) return refuse(path, 'is a truncated or damaged checkpoint');
  const end = 12 + bytes.readUInt32LE(8);
  const header = JSON.parse(bytes.toString('utf8', 12, end)) as CheckpointFile['header'];
  if (header.format !== format || ![1, 2, 3, checkpointVersion].includes(header.version))
    return refuse(
      path,
      `is a model checker checkpoint of format version ${header.version}, but this release reads versions 1 to ${checkpointVersion}: open it with the release that wrote it`,
    );
  if (header.endianness !== endianness()) return refuse(path, 'was written on a machine with a different byte order');
  const { size } = header;
  const body = bytes.subarray(end, -4);
  const memory = tableMemory(2 ** Math.max(16, Math.ceil(Math.log2(size + 1))), false);
  const bytesIn = (array: Uint32Array | Int32Array): Uint8Array => new Uint8Array(array.buffer);
  bytesIn(memory.keys).set(body.subarray(0, 8 * size));
  bytesIn(memory.parents).set(body.subarray(8 * size, 12 * size));
  bytesIn(memory.via).set(body.subarray(12 * size, 16 * size));
  memory.next[0] = size;
  return { header, memory };
};

const startsAlike = <S, A extends ActionValue>(
  memory: TableMemory,
  model: StateModel<S, A>,
  symmetry: boolean,
): boolean => {
  const key = new StateKey(model, symmetry);
  const table = new StateTable(memory, false);
  return initialStatesOf(model).every((state) => {
    key.of(state);
    return table.find(key.hi, key.lo) >= 0;
  });
};

/** The warning for a checkpoint for which `loadCheckpoint` returns nothing. */
export const outdatedCheckpoint =
  'the checkpoint is from a release whose fingerprints could hide states of this model, so its states were searched again';

/**
 * The exploration that `path` holds. Throws an `ExploreRefusal` if it is not one of `model`. Returns `undefined` if the
 * file may lack states: the search must then start again, which takes no longer than computing the saved states.
 */
export const loadCheckpoint = <S, A extends ActionValue>(
  path: string,
  model: StateModel<S, A>,
  symmetry: boolean,
): Checkpoint | undefined => {
  const { header, memory } = readCheckpointFile(path);
  if (header.model !== model.name) return refuse(path, `is a checkpoint of ${header.model}, not of ${model.name}`);
  if (header.symmetry !== symmetry)
    return refuse(path, `was explored ${header.symmetry ? 'with' : 'without'} symmetry: resume with the same setting`);
  // Before version 3, a state beyond the bounds could take another state's key, and TLA+ symmetry had weak hashes.
  if (header.version < 3 && model.key !== undefined && model.within !== undefined) return undefined;
  if (header.version < (model.keysSinceCheckpoint ?? 1)) return undefined;
  fillSlots(memory);
  // Up to release 0.2.0, states did not hold the clients' history, so even the initial state had another key.
  if (model.scope?.requests !== undefined && !startsAlike(memory, model, symmetry)) return undefined;
  const { head, levelEnd, level, depth, seconds } = header;
  if (header.version === 1) markAllAsFinal(memory, head);
  const { generated, actions } = 'counts' in header ? countsOfV1(header, model) : header;
  const counts = { generated, actions: new Map(actions) };
  return { memory, symmetry, head, levelEnd, level, depth, seconds, counts };
};
