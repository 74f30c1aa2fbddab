/** `ironkeel events`: prints a service's events, and administers the cursors of its consumers. */

import { pipeline } from 'node:stream/promises';
import { type Command, Option } from 'commander';
import { CallError } from '../../cluster/connect/call-error.js';
import { eventsOf, orThrow } from '../../cluster/connect/events.js';
import { Watches } from '../../cluster/connect/watches.js';
import { serviceOf } from '../../cluster/registry/operations.js';
import { isSystemError } from '../../host/disk.js';
import { exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import type { EventFeed } from '../../replication/client/event-feed.js';
import { definitionOf } from '../../services/definition.js';
import { natMax } from '../../spec/nat.js';
import { type ClientClusterFlags, keyFlag, loadAsClient } from '../client-flags.js';
import { timeoutFlag } from '../duration-flag.js';

interface EventsFlags extends ClientClusterFlags {
  readonly after?: number;
  readonly follow?: boolean;
  readonly consumer?: string;
  readonly moveTo?: number;
  readonly drop?: boolean;
  readonly timeout?: number;
}

/** As over HTTP, bytes are base64 and a bigint is a decimal string. */
function replacer(this: Readonly<Record<string, unknown>>, key: string, value: unknown): unknown {
  const original = this[key];
  if (original instanceof Uint8Array) return Buffer.from(original).toString('base64');
  return typeof value === 'bigint' ? String(value) : value;
}

async function* linesOf(
  feed: EventFeed,
  { after, follow, consumer, moveTo, drop }: EventsFlags,
): AsyncGenerator<string> {
  if (consumer === undefined) {
    for await (const event of eventsOf(feed, { after, follow })) yield `${JSON.stringify(event, replacer)}\n`;
    return;
  }
  const { client } = feed;
  const read = drop
    ? client.dropConsumer(consumer)
    : moveTo === undefined
      ? client.cursor(consumer)
      : client.moveCursor(consumer, moveTo);
  yield `${JSON.stringify({ consumer, ...orThrow(await read), ...(drop && { dropped: true }) })}\n`;
}

const runEvents = async (flags: EventsFlags): Promise<void> => {
  if (flags.consumer === undefined && (flags.drop || flags.moveTo !== undefined))
    throw new UsageError('--move-to and --drop need --consumer NAME.');
  const loaded = await loadAsClient(flags);
  const api = await serviceOf(loaded);
  const watches = new Watches(loaded, api && definitionOf(api), flags.timeout);
  try {
    await pipeline(linesOf(await watches.feed(flags.consumer), flags), process.stdout, { end: false });
  } catch (error) {
    if (isSystemError(error) && error.code === 'EPIPE') return;
    if (!(error instanceof CallError)) throw error;
    process.stderr.write(`ironkeel: ${error.message}.\n`);
    process.exitCode = error.tag === 'Timeout' || error.known === 'unknown' ? exitCodes.inconclusive : exitCodes.usage;
  } finally {
    await watches.close();
  }
};

/** Adds `events` to the command line. */
export const registerEvents = (program: Command): void => {
  program
    .command('events')
    .description("Print a service's events as JSON Lines, or show, move or drop the cursor of one of its consumers.")
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag)
    .option(
      '--after <id>',
      'start after this event (default: 0, the oldest that is kept)',
      wholeFlag('--after', 0, natMax),
    )
    .option('--follow', 'wait for new events')
    .addOption(new Option('--consumer <name>', "print this consumer's cursor instead").conflicts(['after', 'follow']))
    .option('--move-to <id>', 'move its cursor forward to this event', wholeFlag('--move-to', 0, natMax))
    .addOption(
      new Option('--drop', "drop the consumer, and release its events; needs an administrator's key").conflicts(
        'moveTo',
      ),
    )
    .option('--timeout <ms>', 'how long to wait for the first reply (default: 5000)', timeoutFlag)
    .action(runEvents);
};
