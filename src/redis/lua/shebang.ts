/** The optional first line of a script in Redis 7, such as `#!lua flags=no-writes`. */
import { textOfKey } from '../../key-value/commands.js';
import { errorReply, type Reply } from '../resp-reply.js';

/** A script's Lua code, and what its shebang declares. */
export interface Shebang {
  /** A copy. It keeps the shebang's line break, so that errors name the right line. */
  readonly source: Uint8Array;
  /** `undefined` without a shebang. */
  readonly declaresWrites: boolean | undefined;
}

/** Only `no-writes` has an effect. The others concern Redis's replicas, cluster mode and `maxmemory`. */
const knownFlags = new Set(['no-writes', 'allow-oom', 'allow-stale', 'no-cluster', 'allow-cross-slot-keys']);

/** No real shebang is longer, and splitting a huge line would block the node's main thread. */
const lineBytesMax = 4096;

/** Splits the text of a script, or returns Redis's error for its shebang. */
export const parseShebang = (text: Uint8Array): Shebang | Reply => {
  if (textOfKey(text.subarray(0, 2)) !== '#!') return { source: new Uint8Array(text), declaresWrites: undefined };
  const end = text.subarray(0, lineBytesMax).indexOf(0x0a);
  if (end < 0) return errorReply('ERR Invalid script shebang');
  const [engine, ...options] = textOfKey(text.subarray(0, end)).trim().split(/\s+/);
  if (engine !== '#!lua') return errorReply(`ERR Unexpected engine in script shebang: ${engine}`);
  let declaresWrites = true;
  for (const option of options) {
    if (!option.startsWith('flags=')) return errorReply(`ERR Unknown lua shebang option: ${option}`);
    const flags = option === 'flags=' ? [] : option.slice('flags='.length).split(',');
    const unknown = flags.find((flag) => !knownFlags.has(flag));
    if (unknown !== undefined) return errorReply(`ERR Unexpected flag in script shebang: ${unknown}`);
    if (flags.includes('no-writes')) declaresWrites = false;
  }
  return { source: new Uint8Array(text.subarray(end)), declaresWrites };
};
