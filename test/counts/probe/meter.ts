/** Measures the process in which it runs, and appends each figure to a file. */
import { appendFileSync } from 'node:fs';
import { Session } from 'node:inspector';
import { fileURLToPath } from 'node:url';
import { getHeapSpaceStatistics } from 'node:v8';
import type { Figure } from '../table.js';

/** What the parent process asks of a probe. */
export interface Order {
  /** The start of the names of its rows. */
  readonly name: string;
  /** The checkout that is measured. */
  readonly root: string;
  readonly figuresFile: string;
  readonly workload?: string;
  readonly config?: string;
  /** The sizes of the state at which the workload `growth` counts, and its requests in each round. */
  readonly sizes?: readonly number[];
  readonly requestCount?: number;
}

export const order = JSON.parse(process.env.COUNTS_ORDER ?? '{}') as Order;

export const report = (figure: Figure): void => appendFileSync(order.figuresFile, `${JSON.stringify(figure)}\n`);

const session = new Session();

/** V8 then counts every call exactly, provided that it does not optimize. */
export const startCounting = (): void => {
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
};

/** The same for every checkout and every copy of a module. `undefined` for the code of Node and of this probe. */
const fileOf = (url: string): string | undefined => {
  if (!url.startsWith('file:') || url.includes('/test/counts/probe/')) return undefined;
  const path = fileURLToPath(url);
  return (
    /.*\/(node_modules\/.*)/.exec(path)?.[1] ??
    path.replace(order.root, '').replace(/^(dist\/|.*\/ironkeel-test-\w+\/)/, '')
  );
};

/** The calls since the last such reading, by `file function`. */
export const takeCalls = (): Record<string, number> => {
  const calls: Record<string, number> = {};
  // A session on its own thread answers before `post` returns.
  session.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error !== null) throw error;
    for (const { url, functions } of coverage.result) {
      const file = fileOf(url);
      for (const { functionName, ranges } of file === undefined ? [] : functions) {
        const key = `${file} ${functionName || '(anonymous)'}`;
        if (ranges[0]?.count) calls[key] = (calls[key] ?? 0) + ranges[0].count;
      }
    }
  });
  return calls;
};

/** Counts only during `work`, so that a large state can be built at full speed. In this mode V8 stops optimizing. */
export const whileCounting = async (work: () => Promise<void>): Promise<void> => {
  session.connect();
  session.post('Profiler.enable');
  session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
  takeCalls();
  await work();
  session.disconnect();
};

export const figureOf = (row: string, unit: Figure['unit'], parts: Record<string, number>): Figure => ({
  row,
  unit,
  value: Object.values(parts).reduce((sum, count) => sum + count, 0),
  parts,
});

export const reportCalls = (row: string, calls = takeCalls()): void => report(figureOf(row, 'calls', calls));

/** Reports the files in which `calls` were made, by directory or package. Loading a file calls its top level. */
export const reportFiles = (row: string, calls: Record<string, number>): void => {
  const parts: Record<string, number> = {};
  for (const file of new Set(Object.keys(calls).map((key) => key.split(' ')[0] as string))) {
    const directory = file.split('/').slice(0, 2).join('/');
    parts[directory] = (parts[directory] ?? 0) + 1;
  }
  report(figureOf(row, 'files', parts));
};

/** Objects and buffers without garbage. It leaves out compiled code, whose amount depends on the compiler's thread. */
export const keptBytes = (): number => {
  // Buffers are freed beside the program, and for certain only by the next collection.
  gc?.();
  gc?.();
  const spaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !/code|trusted/.test(name));
  return spaces.reduce((sum, space) => sum + space.space_used_size, process.memoryUsage().arrayBuffers);
};
