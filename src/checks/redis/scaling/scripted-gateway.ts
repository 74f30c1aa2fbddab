/** The real Redis gateway, with connections that send given pipelines. */
import { Server } from 'node:net';
import type { EventLoop } from '../../../network/event-loop.js';
import { connectionLimits } from '../../../redis/connection.js';
import { RespPort } from '../../../redis/server.js';
import type { RespOrder } from '../../../redis/sharded/shards.js';
import type { RespStore } from '../../../redis/store.js';
import { MemorySocket } from '../memory-socket.js';
import { encodeWords, parseReply, type Resp } from '../wire.js';

/** A sharded store under a script. */
export interface ScriptParts {
  readonly store: RespStore;
  readonly loop: EventLoop;
  /** A prefix of each owner's keys. */
  readonly prefixes: readonly string[];
  readonly fail: (excess: string) => void;
}

/** Sends a pipeline. Resolves with the replies that arrive within `ms`; if any is missing, the connection closes. */
export type Connection = (lines: readonly string[], ms: number) => Promise<readonly Resp[]>;

/** At this size, the gate for requests in the store is as small as it can be. */
const allHeldBytesMax = 32 * 2 ** 20;

const connectionTo = (server: Server, loop: EventLoop): Connection => {
  let input = '';
  let onReply = (_: Resp): void => undefined;
  const onData = (text: string): void => {
    input += text;
    for (let parsed = parseReply(input); parsed !== undefined; parsed = parseReply(input)) {
      input = input.slice(parsed.end);
      onReply(parsed.reply);
    }
  };
  const socket = new MemorySocket(loop, undefined, { onData, onClose: () => undefined });
  server.emit('connection', socket);
  return (lines, ms) =>
    new Promise((resolve) => {
      const replies: Resp[] = [];
      const cancel = loop.setTimeout(() => {
        socket.destroy();
        resolve(replies);
      }, ms);
      onReply = (reply) => {
        if (replies.push(reply) < lines.length) return;
        cancel();
        resolve(replies);
      };
      socket.send(lines.map((line) => encodeWords(line.split(' '))).join(''));
    });
};

/** Starts a gateway that listens on no port. The result opens a connection to it. */
export const scriptedGateway = ({ store, loop }: ScriptParts, order: RespOrder, splits = false): (() => Connection) => {
  const server = new Server();
  new RespPort(server, { ...connectionLimits, allHeldBytesMax }, { order, relaxations: { splits } }).serve(store);
  return () => connectionTo(server, loop);
};
