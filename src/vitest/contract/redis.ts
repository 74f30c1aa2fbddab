/** Sends single commands to a node's Redis gateway. */
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeProcess } from '../../tools/processes/node-process.js';

const exchange = async ({ id, respPort }: NodeProcess, request: string): Promise<string> => {
  if (respPort === undefined) throw new Error(`node ${id} has no Redis gateway`);
  const socket = connect(respPort, '127.0.0.1');
  socket.write(`${request}\r\n`);
  try {
    // A bulk string follows its length.
    for await (const line of createInterface({ input: socket })) if (!/^\$\d/.test(line)) return line;
    throw new Error(`the gateway of node ${id} closed the connection without answering ${request}`);
  } finally {
    socket.destroy();
  }
};

const temporary = /^-(LOADING|TRYAGAIN|CLUSTERDOWN|MASTERDOWN)/;
const attemptsMax = 300;

/** The reply to an idempotent inline command, such as `+OK`, `:1`, `$-1` or a value. Retries temporary errors. */
export const redis = async (node: NodeProcess, request: string): Promise<string> => {
  for (let attempt = 1; ; attempt++) {
    const reply = await exchange(node, request);
    if (!temporary.test(reply) || attempt === attemptsMax) return reply;
    await sleep(100);
  }
};
