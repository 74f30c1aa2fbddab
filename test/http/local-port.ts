/** An HTTP port on loopback, in front of one node's evaluator in this process. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, onTestFinished } from 'vitest';
import { HttpPort } from '../../src/http/port.js';
import { ClientMemory } from '../../src/network/ports/memory/client-memory.js';
import { joined } from '../../src/replication/shared/messages.js';
import { encodeWatchMessage, watchMessageIn } from '../../src/services/watch/messages.js';
import { WatchClient } from '../../src/services/watch/watch-client.js';
import { EvaluatingNode, me } from '../service/evaluating-node.js';
import { call, patiently } from './client.js';
import shop from './shop.mjs';

export class LocalPort {
  node: EvaluatingNode;
  readonly port: HttpPort;
  readonly memory: ClientMemory;
  /** The IDs of the watches at the leader. */
  readonly watched = new Set<number>();
  /** While this is set, operations wait in it. Each takes a failure to report instead of its reply. */
  held: ((...failure) => void)[] | undefined;
  operations = 0;
  readonly link = this.#link();

  constructor(api, { rules = {}, connectionsMax = 100, memoryBytes = 2 ** 26 }) {
    this.node = new EvaluatingNode(api).advance();
    this.memory = new ClientMemory(memoryBytes);
    const options = { connectionsMax, memory: this.memory, handshake: undefined, onAnswered: () => undefined };
    this.port = new HttpPort({ ...options, rules: { nodes: [], ...rules } });
    onTestFinished(() => this.port.close());
  }

  static async open({ api = shop, isReady = true, ...options } = {}): Promise<LocalPort> {
    const local = new LocalPort(api, options);
    await local.port.listen({ host: '127.0.0.1', port: 0 }, () => undefined);
    await local.port.attach(local.link);
    if (isReady) local.port.release();
    return local;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port.port}`;
  }

  call(path: string, body?: unknown, headers = {}) {
    return call(this.url + path, body, headers);
  }

  figure(name: string): number {
    return this.port.figures()[name][0];
  }

  /** Waits until `count` operations are held, and returns them. Later ones execute at once. */
  async takeHeld(count: number) {
    await expect.poll(() => this.held.length, patiently).toBe(count);
    const { held } = this;
    this.held = undefined;
    return held;
  }

  /** Sends raw bytes. `received` resolves once the port has closed the connection. */
  async raw(text: string) {
    const socket = connect(this.port.port, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    let all = '';
    socket.on('data', (data) => {
      all += data;
    });
    socket.on('error', () => undefined);
    const received = new Promise<string>((resolve) => socket.on('close', () => resolve(all)));
    await once(socket, 'connect');
    socket.write(text);
    return { socket, received, soFar: () => all };
  }

  #link() {
    const watches = new WatchClient({
      firstId: 1,
      replicas: () => [me],
      send: (_, bytes) => {
        const { tag, id } = watchMessageIn(bytes);
        this.watched[tag === 'cancel' ? 'delete' : 'add'](id);
      },
    });
    const execute = (operation: Uint8Array, reads: boolean): Uint8Array => {
      const seqno = this.node.submit(joined([operation]));
      const reply = Buffer.from(JSON.stringify(this.node.advance().replyTo(seqno)));
      for (const id of reads ? [] : this.watched)
        watches.receive(me, encodeWatchMessage({ tag: 'results', results: [{ id, digest: 0 }] }));
      return reply;
    };
    return {
      active: () => this.node.state.constants.configuration.app.activeService(this.node.store),
      request: (operation, reads, done) => {
        this.operations++;
        const run = (...failure) => (failure.length > 0 ? done(...failure) : done(execute(operation, reads)));
        if (this.held === undefined) setImmediate(run);
        else this.held.push(run);
      },
      watch: (subscription) => watches.add(subscription),
      close: async () => undefined,
    };
  }
}
