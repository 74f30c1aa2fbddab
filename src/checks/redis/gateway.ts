/** The real Redis gateway, with in-memory sockets and with its Lua interpreter on this thread. */
import { Server } from 'node:net';
import type { EventLoop } from '../../network/event-loop.js';
import { ClientMemory } from '../../network/ports/memory/client-memory.js';
import type { Random } from '../../platform/random.js';
import { connectionLimits } from '../../redis/connection.js';
import { Interpreter } from '../../redis/lua/interpreter/interpreter.js';
import { scriptLimits } from '../../redis/lua/jobs.js';
import type { ScriptRunner } from '../../redis/lua/workers.js';
import { RespPort } from '../../redis/server.js';
import { isSharded, type RespOrder } from '../../redis/sharded/shards.js';
import type { RespStore } from '../../redis/store.js';
import { passwordHash } from '../../redis/users.js';
import type { RedisClient } from './client.js';
import { passwords } from './model/connection.js';

/** All runs share one interpreter. That is safe because it resets its memory before each script. */
let interpreter: Interpreter | undefined;

const runnerOn = (loop: EventLoop): ScriptRunner => ({
  run: (job, refusal) =>
    new Promise((resolve) =>
      loop.setImmediate(() => {
        interpreter ??= new Interpreter(scriptLimits.memoryBytesMax);
        resolve(refusal() ?? interpreter.perform(job));
      }),
    ),
  killSlow: () => false,
  close: async () => undefined,
});

const users = new Map(
  Object.entries(passwords).map(([name, password]) => [
    name,
    { passwords: [passwordHash(Buffer.from(password))], isReadOnly: false },
  ]),
);

/** A gateway whose limits are often small, so that even short pipelines meet backpressure. */
export class SimulatedGateway {
  /** This server never listens on a port: `accept` emits its connections directly. */
  readonly #server = new Server();
  readonly #port: RespPort;
  readonly #order: RespOrder = 'connection';
  readonly #memory = new ClientMemory(connectionLimits.allHeldBytesMax);
  /** Stands for the clients outside the simulation. */
  readonly #others = { bytes: 0, evict: () => undefined };
  readonly #clients: RedisClient[] = [];

  constructor(store: RespStore, loop: EventLoop, random: Random, hasUsers: boolean) {
    const limits = {
      ...connectionLimits,
      commandsMax: random.pick([3, 16, connectionLimits.commandsMax]),
      heldBytesMax: random.chance(0.2) ? 1 : connectionLimits.heldBytesMax,
    };
    if (isSharded(store)) {
      this.#order = random.pick(['connection', 'key']);
      // A few reads fit at once, but not their values.
      if (random.chance(0.2)) limits.heldBytesMax = 2000;
      // Runs of reads and mixed runs need more commands at once than the small limits admit.
      else if (random.chance(0.6)) Object.assign(limits, connectionLimits);
    }
    this.#port = new RespPort(
      this.#server,
      limits,
      { users: hasUsers ? users : undefined, order: this.#order, memory: this.#memory },
      runnerOn(loop),
    );
    this.#port.serve(store);
  }

  /** The order that the gateway promises its connections. */
  get order(): RespOrder {
    return this.#order;
  }

  /** The memory that is still charged to connections although all have closed. */
  get leakedBytes(): number {
    return this.#clients.every(({ isClosed }) => isClosed) ? this.#port.heldBytes - this.#others.bytes : 0;
  }

  accept(client: RedisClient): void {
    this.#clients.push(client);
    this.#server.emit('connection', client.socket);
  }

  /** Other clients take or release most of the memory. A connection then has no room for the values in flight. */
  setCrowded(isCrowded: boolean): void {
    this.#others.bytes = isCrowded ? 0.75 * this.#memory.bytesMax : 0;
    this.#memory.tell(this.#others, this.#others.bytes);
  }

  /** The node loses its quorum for a moment, so the gateway closes each connection after its last reply. */
  drain(): void {
    for (const client of this.#clients) client.mayBeCut = true;
    this.#port.quorumChanged(false);
    this.#port.quorumChanged(true);
  }
}
