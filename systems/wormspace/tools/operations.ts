/** The operations of `ironkeel client`. No token outlives an operation. */

import { E } from '../../../src/host/index.js';
import {
  type ClientOperation,
  type ClientOperations,
  exitCodes,
  type OperationContext,
  type RequestFailure,
  showBytes,
  type ToolResult,
  toolResultOf,
  UsageError,
  withSharedClient,
} from '../../../src/tools/index.js';
import { WormSpaceClient } from '../client/client.js';
import { addressMax, segmentMax, segmentOf } from '../shared/addresses.js';

type Reply<A> = Promise<E.Either<RequestFailure, A>>;

const exitCodesByTag = { Unallocated: exitCodes.usage, Trimmed: exitCodes.usage, Violation: exitCodes.violation };

const limits = { ADDRESS: addressMax, SEGMENT: segmentMax };

const numberIn = (name: keyof typeof limits, word = ''): number => {
  if (/^\d+$/.test(word) && Number(word) <= limits[name]) return Number(word);
  throw new UsageError(`${name} must be a whole number from 0 to ${limits[name]}, not "${word}".`);
};

const open = ({ config, timeoutMs }: OperationContext): ReturnType<typeof WormSpaceClient.open> =>
  WormSpaceClient.open(config, { timeoutMs });

/** An operation whose first argument is an address or a segment. */
const operation = <A>(
  args: readonly [keyof typeof limits, ...string[]],
  call: (client: WormSpaceClient, number: number, context: OperationContext) => Reply<A>,
  show: (answer: A, hex: boolean) => ToolResult,
): ClientOperation => ({
  args,
  run: (context) => {
    const number = numberIn(args[0], context.args[0]);
    return withSharedClient(context, open, async (client) =>
      toolResultOf(await call(client, number, context), (answer) => show(answer, context.hex), exitCodesByTag),
    );
  },
});

const writeBatch = async (
  client: WormSpaceClient,
  address: number,
  { args, bytes }: OperationContext,
): Reply<readonly Uint8Array[]> => {
  const values = args.slice(1).map((_, i) => bytes(i + 1));
  const last = address + values.length - 1;
  if (segmentOf(last) !== segmentOf(address))
    throw new UsageError(`The addresses ${address} to ${last} are in two segments. Write one batch for each segment.`);
  const token = await client.captureSegment(segmentOf(address));
  if (E.isLeft(token)) return token;
  const replies = await client.writeBatch(address, values, { token: token.right });
  const failed = replies.findIndex(E.isLeft);
  const failure = replies[failed];
  if (failure === undefined || E.isRight(failure)) return E.right(replies.filter(E.isRight).map(({ right }) => right));
  const message = `address ${address + failed}: ${failure.left.message}. The other writes of the batch may have succeeded.`;
  return E.left({
    ...failure.left,
    message,
    ...(replies.some((reply) => E.isRight(reply) || reply.left.known !== 'not executed') && { known: 'unknown' }),
  });
};

const showAll = (values: readonly Uint8Array[], hex: boolean): ToolResult => {
  const shown = values.map((value) => showBytes(value, hex));
  return {
    text: shown.map(({ text }) => text).join('\n'),
    fields: { values: shown.map(({ fields }) => fields) },
    value: values,
  };
};

const captured: ToolResult = { text: '(captured)', fields: { captured: true } };

export const operations: ClientOperations = {
  alloc: operation(['SEGMENT', 'OWNER'], (client, segment, { bytes }) => client.alloc(segment, bytes(1)), showBytes),
  owner: operation(['SEGMENT'], (client, segment) => client.owner(segment), showBytes),
  write: operation(['ADDRESS', 'VALUE'], (client, address, { bytes }) => client.write(address, bytes(1)), showBytes),
  'write-unsafe': operation(
    ['ADDRESS', 'VALUE'],
    (client, address, { bytes }) => client.writeUnsafe(address, bytes(1)),
    showBytes,
  ),
  'write-batch': operation(['ADDRESS', 'VALUE...'], writeBatch, showAll),
  read: operation(['ADDRESS'], (client, address) => client.read(address), showBytes),
  listen: { ...operation(['ADDRESS'], (client, address) => client.listen(address), showBytes), timeoutMs: 60_000 },
  capture: operation(
    ['ADDRESS'],
    (client, address) => client.capture(address),
    (found, hex) => (found.is === 'written' ? showBytes(found.value, hex) : captured),
  ),
  'capture-segment': operation(
    ['SEGMENT'],
    (client, segment) => client.captureSegment(segment),
    () => captured,
  ),
  trim: operation(
    ['SEGMENT'],
    (client, segment) => client.trim(segment),
    () => ({ text: 'OK' }),
  ),
};
