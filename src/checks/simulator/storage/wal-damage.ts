/** Damages the durable end of a simulated node's WAL. It finds that end without the high-water mark under test. */
import { join } from 'node:path';
import { JournalReader } from '../../../host/journal/index.js';
import { isBefore, type Place, placeOfFile } from '../../../node/storage/wal-recovery.js';
import type { Random } from '../../../platform/random.js';
import { actionIn } from '../../../refinement/host/action-text.js';
import type { SimulatedDisk } from './simulated-disk.js';

/** The share of faults that hit the last durable record, and not an earlier one. */
const lastRecordShare = 0.7;

const newestWalFile = (disk: SimulatedDisk, directory: string): string | undefined => {
  const names = disk.names(directory).filter((name) => name.endsWith('.journal'));
  const place = (name: string): Place => placeOfFile(name) as Place;
  const name = names.sort((a, b) => (isBefore(place(a), place(b)) ? -1 : 1)).at(-1);
  return name && join(directory, name);
};

/** The byte ranges of the records up to `lastStep` in a file. */
const recordsIn = (disk: SimulatedDisk, path: string, lastStep: number): readonly (readonly [number, number])[] => {
  const reader = new JournalReader<unknown>([path], actionIn, disk);
  const ranges: (readonly [number, number])[] = [];
  for (let from = reader.offset; reader.steps < lastStep && reader.next().tag === 'step'; from = reader.offset)
    ranges.push([from, reader.offset]);
  reader.close();
  return ranges;
};

/**
 * Cuts the newest WAL file inside a record up to `durableStep`, or flips a bit there. Returns `false`, and changes
 * nothing, if that file has no such record.
 */
export const damageWal = (disk: SimulatedDisk, directory: string, durableStep: number, random: Random): boolean => {
  const path = newestWalFile(disk, directory);
  const records = path === undefined ? [] : recordsIn(disk, path, durableStep);
  const last = records.at(-1);
  if (path === undefined || last === undefined) return false;
  const [from, end] = random.chance(lastRecordShare) ? last : random.pick(records);
  const at = random.int(from, end - 1);
  if (random.chance(0.5)) disk.cutAt(path, at);
  else disk.flipBit(path, at, random.int(0, 7));
  return true;
};
