/** The Redis gateway's limits under a node's memory budget. */
import type { ClientMemory } from '../../network/ports/memory/client-memory.js';
import { type ConnectionLimits, connectionLimits } from '../connection.js';
import { type ScriptLimits, scriptLimits } from '../lua/jobs.js';

const mebibyte = 2 ** 20;

/** A command or reply with one value of the largest size must always fit. */
const messageBytesMin = 17 * mebibyte;

/** The memory that a request may need, as a multiple of its size. A reply passes through codecs and the judge. */
const copies = { command: 4, reply: 6, script: 3 } as const;

/** Live limits: the defaults while memory is spare, and otherwise sizes that fit what all clients may hold. */
export const limitsWithin = (
  memory: ClientMemory,
): { readonly connections: ConnectionLimits; readonly scripts: Partial<ScriptLimits> } => {
  const half = Math.max(messageBytesMin, Math.floor(memory.bytesMax / 2 / mebibyte) * mebibyte);
  const { commandBytesMax, replyBytesMax, ...fixed } = connectionLimits;
  return {
    connections: {
      ...fixed,
      allHeldBytesMax: memory.bytesMax,
      get commandBytesMax() {
        return memory.limitBetween(half, commandBytesMax, copies.command);
      },
      get replyBytesMax() {
        return memory.limitBetween(half, replyBytesMax, copies.reply);
      },
    },
    scripts: {
      concurrentBytesMax: half,
      get memoryBytesMax() {
        return memory.limitBetween(half, scriptLimits.memoryBytesMax, copies.script);
      },
      get cachedBytesMax() {
        return Math.min(scriptLimits.cachedBytesMax, memory.spare?.isAmple ? Infinity : memory.bytesMax / 16);
      },
    },
  };
};
