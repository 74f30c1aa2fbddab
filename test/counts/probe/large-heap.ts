/** Measures how far a node lets a large heap grow. Arrays stand in for a million keys, which take 30 s to load. */
import { GCProfiler, type GCProfilerResult, setFlagsFromString } from 'node:v8';
import { sleep } from './virtual-time.ts';

const kept: unknown[] = [];

/** Without a limit, a V8 that never collects would fill the machine. */
const growthMebibytesMax = 1000;

const namesPerMebibyte = 128;

/** V8 puts the names of properties straight into the old generation, so no minor collection decides when they count. */
const addMebibyte = (): void => {
  for (let i = 0; i < namesPerMebibyte; i++) {
    const name = `name ${kept.length}`.padEnd(2 ** 20 / namesPerMebibyte);
    kept.push(Object.assign(Object.create(null), { [name]: 0 }));
  }
};

const oldBytesBefore = ({ beforeGC }: GCProfilerResult['statistics'][number]): number =>
  beforeGC.heapSpaceStatistics
    .filter(({ spaceName }) => !spaceName.startsWith('new_'))
    .reduce((sum, { spaceUsedSize }) => sum + spaceUsedSize, 0);

/** The bytes in the old generation when V8 starts the next full collection, after one that has left `mebibytes`. */
export const heapAtNextCollection = async (mebibytes: number): Promise<number> => {
  // Otherwise the size would depend on the speed of the thread that marks.
  setFlagsFromString('--no-incremental-marking');
  for (let i = 0; i < mebibytes; i++) kept.push(new Array(2 ** 17).fill(0.5));
  for (let round = 0; round < 2; round++) {
    gc?.();
    await sleep(1000);
  }
  gc?.();
  for (let i = 0; i < growthMebibytesMax; i++) {
    const profiler = new GCProfiler();
    profiler.start();
    addMebibyte();
    const full = profiler.stop().statistics.find(({ gcType }) => gcType === 'MarkSweepCompact');
    if (full !== undefined) return oldBytesBefore(full);
  }
  throw new Error(`the heap grew by ${growthMebibytesMax} MiB without a full collection`);
};
