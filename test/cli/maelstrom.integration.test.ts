/** Nodes under Maelstrom's protocol: a driver in its place starts them, loses some of what they say, and asks. */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { afterEach, describe, expect, it } from 'vitest';
import {
  checkLinearizability,
  type KvCall,
  type KvValue,
  kvModel,
  type Operation,
} from '../../src/checks/linearizability/index.js';
import { Random } from '../../src/platform/random.js';
import { campaignOnly } from '../campaign-size.js';

const bin = fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url));

interface Message {
  readonly src: string;
  readonly dest: string;
  readonly body: Readonly<Record<string, unknown>> & { readonly type: string };
}

/** Routes messages as Maelstrom does, and loses every tenth between nodes. */
class Driver {
  readonly #nodes = new Map<string, ChildProcessWithoutNullStreams>();
  readonly #waiting = new Map<number, (body: Message['body']) => void>();
  readonly #random = new Random(7);
  #ids = 0;
  #ended = false;

  constructor(system: string, names: readonly string[]) {
    for (const name of names) {
      const node = spawn(process.execPath, [bin, 'maelstrom', system]);
      createInterface({ input: node.stdout }).on('line', (line) => {
        if (!this.#ended) this.#route(JSON.parse(line) as Message);
      });
      // What was still on its way to a node that has been ended is lost.
      node.stdin.on('error', (error) => {
        if (!this.#ended) throw error;
      });
      this.#nodes.set(name, node);
    }
  }

  #route(message: Message): void {
    const node = this.#nodes.get(message.dest);
    if (node !== undefined && !this.#random.chance(0.1)) node.stdin.write(`${JSON.stringify(message)}\n`);
    if (node === undefined) this.#waiting.get(Number(message.body.in_reply_to))?.(message.body);
  }

  ask(src: string, dest: string, body: Readonly<Record<string, unknown>>): Promise<Message['body']> {
    const id = ++this.#ids;
    return new Promise((resolve) => {
      this.#waiting.set(id, resolve);
      this.#nodes.get(dest)?.stdin.write(`${JSON.stringify({ src, dest, body: { ...body, msg_id: id } })}\n`);
    });
  }

  end(): void {
    this.#ended = true;
    for (const node of this.#nodes.values()) node.kill('SIGKILL');
  }
}

let driver: Driver | undefined;
afterEach(() => driver?.end());

const keys = ['x', 'y'] as const;

describe('a cluster under Maelstrom', () => {
  it.each(['ironrsm', ...campaignOnly('ironkv')])('of %s answers lin-kv as one store would', async (system) => {
    const names = ['n1', 'n2', 'n3'];
    const running = new Driver(system, names);
    driver = running;
    const begun = names.map((name) => running.ask('c0', name, { type: 'init', node_id: name, node_ids: names }));
    for (const { type } of await Promise.all(begun)) expect(type).toBe('init_ok');

    const history: Operation<KvCall, KvValue>[] = [];
    const told = new Map<string, number>();
    const client = async (name: string, seed: number): Promise<void> => {
      const random = new Random(seed);
      for (let i = 0; i < 40; i++) {
        const [key, from, to] = [random.pick(keys), random.int(0, 3), random.int(0, 3)];
        const kind = random.pick(['read', 'write', 'cas'] as const);
        const args = { read: [], write: [String(to)], cas: [String(from), String(to)] }[kind];
        const op = { op: { read: 'get', write: 'put', cas: 'cas' }[kind], key, args } as unknown as KvCall;
        const call = performance.now();
        const body = await running.ask(name, random.pick(names), { type: kind, key, value: to, from, to });
        told.set(body.type, (told.get(body.type) ?? 0) + 1);
        const isOpen = body.type === 'error' && body.code === 0;
        if (body.type === 'error' && body.code === 11) continue;
        const output =
          kind === 'read'
            ? body.type === 'error'
              ? null
              : String(body.value)
            : kind === 'write'
              ? null
              : body.type === 'cas_ok';
        const answer = isOpen ? undefined : { time: performance.now(), output: output as KvValue };
        history.push({ client: isOpen ? `${name} ${i}` : name, op, call, answer });
      }
    };
    await Promise.all(['c1', 'c2', 'c3', 'c4'].map(client));
    expect(checkLinearizability(kvModel, history).answer).toBe('linearizable');
    for (const type of ['read_ok', 'write_ok', 'cas_ok', 'error']) expect(told.get(type)).toBeGreaterThan(5);
    expect(await running.ask('c1', 'n1', { type: 'read', key: 'never written' })).toMatchObject({ code: 20 });
    expect(await running.ask('c1', 'n2', { type: 'broadcast', key: 1 })).toMatchObject({ type: 'error', code: 10 });
  });
});
