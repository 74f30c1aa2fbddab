/** The gateway's refusals of commands that one request cannot hold. Each names the limit that was met. */
import { beyondBudget, type StoreFailure } from '../../../src/redis/store.js';
import { wireMax } from '../shared/commands.js';
import { valuesBytesMax } from './drafts.js';

const mebibytes = (bytes: number): string => `${Math.floor(bytes / 2 ** 20)} MiB`;

const beyond = (limit: string): StoreFailure => ({
  tag: 'failed',
  error: {
    message: `the commands and the values of their keys exceed the limits of one request (${limit}); nothing was executed`,
    known: 'not executed',
  },
  isNotAtomic: true,
});

const messageSize = mebibytes(2 * wireMax.valueBytes);

/** The refusal for each limit. */
export const exceeded = {
  bulk: beyond(`${wireMax.bulk} keys and ${messageSize}`),
  bulkRead: beyond(`${mebibytes(wireMax.readAllBytes)} of values in one read`),
  transaction: beyond(`${wireMax.together} keys and writes together, and ${messageSize}`),
  values: beyond(`${mebibytes(valuesBytesMax)} of values read`),
  budget: beyondBudget,
} as const;
