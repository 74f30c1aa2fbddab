/** What WormLog adds to the command line: its operations, and a load of appends. */
import {
  type BenchTool,
  type ClientOperation,
  type ClientOperations,
  exitCodes,
  type OperationContext,
  showBytes,
  showValue,
  startRequests,
  type ToolResult,
  toolResultOf,
  UsageError,
  withSharedClient,
} from '../../src/tools/index.js';
import { LogClient, type LogReply } from './client.js';

export { service } from './tools/service.js';

const positionIn = ({ args: [word = ''] }: OperationContext): number => {
  if (!/^\d{1,15}$/.test(word)) throw new UsageError(`POSITION is "${word}": give a whole number from 0 on.`);
  return Number(word);
};

const open = ({ config, timeoutMs }: OperationContext): ReturnType<typeof LogClient.open> =>
  LogClient.open(config, { timeoutMs });

const operation = <A>(
  args: readonly string[],
  request: (client: LogClient, context: OperationContext) => LogReply<A>,
  show: (value: A, context: OperationContext) => ToolResult,
): ClientOperation => ({
  args,
  run: async (context) => {
    const reply = await withSharedClient(context, open, (client) => request(client, context));
    return toolResultOf(reply, (value) => show(value, context), {
      BeyondTail: exitCodes.usage,
      Trimmed: exitCodes.usage,
    });
  },
});

const showEntries = (entries: readonly Uint8Array[] | null, { hex }: OperationContext): ToolResult => {
  if (entries === null) return { text: '(not written)', fields: { entries }, value: null };
  const shown = entries.map((entry) => showBytes(entry, hex));
  const text = shown.length === 0 ? '(hole)' : shown.map((entry) => entry.text).join('\n');
  return { text, fields: { entries: shown.map(({ fields }) => fields) }, value: entries };
};

export const operations: ClientOperations = {
  append: operation(
    ['VALUE'],
    (client, context) => client.append(context.bytes(0)),
    ({ position }) => showValue(position),
  ),
  read: operation(['POSITION'], (client, context) => client.read(positionIn(context)), showEntries),
  fill: operation(['POSITION'], (client, context) => client.fill(positionIn(context)), showEntries),
  tail: operation([], (client) => client.tail(), showValue),
  trim: operation(['POSITION'], (client, context) => client.trim(positionIn(context)), showValue),
};

export const bench: BenchTool = {
  start: ({ config }, settings) =>
    startRequests(settings, {
      open: () => LogClient.open(config, { timeoutMs: settings.timeoutMs }),
      request: (client) => client.append(new Uint8Array(64)),
    }),
};
