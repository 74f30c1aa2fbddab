/** The Redis gateway's limits under a node's memory budget. */
import { type ConnectionLimits, connectionLimits } from '../connection.js';
import { type ScriptLimits, scriptLimits } from '../lua/jobs.js';

const mebibyte = 2 ** 20;

/** A command or reply with one value of the largest size must always fit. */
const messageBytesMin = 17 * mebibyte;

/** The default limits, lowered to fit the bytes that all clients may hold. */
export const limitsWithin = (
  clientBytes: number,
): { readonly connections: ConnectionLimits; readonly scripts: Partial<ScriptLimits> } => {
  const half = Math.max(messageBytesMin, Math.floor(clientBytes / 2 / mebibyte) * mebibyte);
  return {
    connections: {
      ...connectionLimits,
      commandBytesMax: Math.min(connectionLimits.commandBytesMax, half),
      replyBytesMax: Math.min(connectionLimits.replyBytesMax, half),
      allHeldBytesMax: clientBytes,
    },
    scripts: {
      memoryBytesMax: Math.min(scriptLimits.memoryBytesMax, half),
      cachedBytesMax: Math.min(scriptLimits.cachedBytesMax, clientBytes / 16),
    },
  };
};
