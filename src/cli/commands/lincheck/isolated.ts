/** Checks a large history in a child process. V8 aborts when its heap is full, and only a parent can report that. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fstatSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { oldSpaceBytes } from '../../../platform/heap.js';
import { UsageError } from '../../../platform/outcome.js';
import type { ChildOutput } from './child.js';
import { type LincheckReport, type LincheckRequest, lincheckReport } from './report.js';

/** A generous bound on the heap that one byte of a history can take, apart from the search, which has its own limit. */
const heapBytesPerByte = 500;

/** What V8 reports when the heap is full, or when a string, array or map would exceed its largest size. */
const outOfMemory =
  /out of memory|allocation failed|invalid (?:size|string length|array length)|maximum size exceeded/i;

const inChild = async (fd: number, request: LincheckRequest): Promise<LincheckReport | undefined> => {
  const script = fileURLToPath(new URL('./child.js', import.meta.url));
  const heapFlags = process.execArgv.filter((flag) => /^--max[-_].*[-_]size([-_]percentage)?=/.test(flag));
  const child = spawn(process.execPath, [...heapFlags, script, JSON.stringify(request)], {
    stdio: [fd, 'pipe', 'pipe'],
  });
  closeSync(fd);
  const stop = (): boolean => child.kill('SIGKILL');
  process.once('exit', stop);
  const [stdout, stderr] = await Promise.all([
    text(child.stdout as Readable),
    text(child.stderr as Readable),
    once(child, 'close'),
  ]).finally(() => process.off('exit', stop));
  // The kernel ends a process with SIGKILL when the machine or the container runs out of memory.
  if (child.signalCode === 'SIGKILL' || (child.exitCode !== 0 && outOfMemory.test(stderr))) return undefined;
  if (child.exitCode !== 0) throw new Error(`the check exited with ${child.signalCode ?? child.exitCode}: ${stderr}`);
  const output = JSON.parse(stdout) as ChildOutput;
  if ('refused' in output) throw new UsageError(...output.refused);
  return output.report;
};

/** Like `lincheckReport`, but returns `undefined` if memory runs out. */
export const isolatedReport = async (fd: number, request: LincheckRequest): Promise<LincheckReport | undefined> => {
  const stats = fstatSync(fd);
  // The size of a pipe's contents is not known in advance.
  const isSmall = !stats.isFIFO() && stats.size * heapBytesPerByte < oldSpaceBytes();
  return isSmall ? lincheckReport(fd, request) : inChild(fd, request);
};
