/** The private file that has in full the events whose log lines leave out stored data. */
import { appendFileSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { privateFileMode, refusalWords } from '../../host/directories.js';
import { type NodeEvent, noFile } from '../../tools/status/events.js';
import { logWriter } from './log.js';

/** A client can repeat a failing request forever. At this size the file replaces its one predecessor. */
const fileBytesMax = 4 * 1024 * 1024;

/** Returns the function that appends an event, and gives the file's path, or `none: ` and the reason. */
export const detailsWriter = (directory: string, node: string): ((event: NodeEvent) => string) => {
  const path = join(directory, `ironkeel-${node}-details.log`);
  const append = logWriter(node, 'info', (line) => appendFileSync(path, line, { mode: privateFileMode }));
  return (event) => {
    try {
      const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
      if (size >= fileBytesMax) renameSync(path, join(directory, `ironkeel-${node}-details.old.log`));
      append(event);
      return path;
    } catch (error) {
      return noFile(refusalWords(error));
    }
  };
};
