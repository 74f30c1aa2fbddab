/** `ironkeel maelstrom`: one node under Maelstrom, which starts it and speaks to it in JSON over standard streams. */
import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import { E } from '../../spec/prelude.js';
import { parseConfig } from '../../system/cluster-file/cluster-file.js';
import type { ServeOptions } from '../../system/serve.js';
import { UsageError } from '../../system/tools/outcome.js';
import { addressAt, type MaelstromMessage, MaelstromNetwork } from '../maelstrom/network.js';
import { answerTo, type TextStore } from '../maelstrom/store.js';
import { violationWords } from '../output/violation-words.js';
import { systemNamed } from '../systems/systems.js';

/** Within Maelstrom's own time limit for a request. */
const timeoutMs = 4_000;

const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

const say = (message: MaelstromMessage): void => {
  process.stdout.write(`${JSON.stringify(message)}\n`);
};

const text = new TextDecoder();
const bytes = (words: string): Uint8Array => new TextEncoder().encode(words);

/** The stores of both systems; the client's socket is one of this process. */
const openStore = async (system: string, nodes: number, network: MaelstromNetwork): Promise<TextStore> => {
  const socket = { cluster: 'maelstrom', datagramBytesMax: 8192, dgram: network.dgram };
  const servers = Array.from({ length: nodes }, (_, place) => addressAt(place));
  const options = { timeoutMs };
  const textIn = E.map((value: Uint8Array | null) => (value === null ? null : text.decode(value)));
  const opened = <C>(client: E.Either<string, C>): C => {
    if (E.isLeft(client)) throw new UsageError(`The client cannot be opened: ${client.left}.`);
    return client.right;
  };
  if (system === 'ironkv') {
    const { KvStoreClient } = await import('../../../systems/ironkv/index.js');
    const client = opened(await KvStoreClient.open({ ...socket, hosts: servers }));
    return {
      get: async (key) => textIn(await client.get(bytes(key), options)),
      set: (key, value) => client.set(bytes(key), bytes(value), options),
      compareAndSet: (key, old, value) =>
        client.compareAndSet(bytes(key), old === null ? null : bytes(old), bytes(value), options),
    };
  }
  const { KvClient, RsmClient } = await import('../../../systems/ironrsm/index.js');
  const client = new KvClient(opened(await RsmClient.open({ ...socket, replicas: servers })));
  return {
    get: async (key) => textIn(await client.get(bytes(key), options)),
    set: (key, value) => client.set(bytes(key), bytes(value), options),
    compareAndSet: (key, old, value) => client.cas(bytes(key), old === null ? null : bytes(old), bytes(value), options),
  };
};

/** Starts the node that Maelstrom calls `me`, in memory: it begins once all have heard of each other. */
const startNode = async (name: string, nodes: readonly string[], me: string, network: MaelstromNetwork) => {
  const system = await systemNamed(name);
  const written = nodes.map((id, place) => `  - {id: ${id}, address: "${addressAt(place)}"}`).join('\n');
  const application = name === 'ironrsm' ? 'application: kv\n' : '';
  const config = parseConfig(`cluster: maelstrom\nsystem: ${name}\n${application}nodes:\n${written}\n`, name, [system]);
  if (E.isLeft(config)) throw new UsageError(...config.left);
  const options: ServeOptions = {
    me: addressAt(nodes.indexOf(me)),
    ...{ check: 'inline', understudy: true, dgram: network.dgram },
    onRefused: ({ violation }) => log(`a step was refused: ${violationWords(violation)}`),
    objection: () => undefined,
    onBirth: () => log('takes part'),
    onReturning: () => log('asks to be let in again'),
    onExcluded: () => log('cannot take part'),
    onWaiting: () => undefined,
    onStateNotWritten: log,
  };
  const served = await system.serve(config.right, options, 'host');
  if (E.isLeft(served)) throw new UsageError(`${served.left}.`);
};

const messageIn = (line: string): MaelstromMessage | undefined => {
  try {
    const parsed = JSON.parse(line) as Partial<MaelstromMessage> | null;
    return typeof parsed?.src === 'string' && typeof parsed.body?.type === 'string'
      ? (parsed as MaelstromMessage)
      : undefined;
  } catch {
    return undefined;
  }
};

const runMaelstrom = async (name: string): Promise<void> => {
  if (name !== 'ironrsm' && name !== 'ironkv')
    throw new UsageError(`Maelstrom's workload lin-kv is for ironrsm and ironkv, and not for "${name}".`);
  let network: MaelstromNetwork | undefined;
  let store: TextStore | undefined;
  let me = '';
  const reply = ({ src, body }: MaelstromMessage, answer: Readonly<Record<string, unknown>>): void =>
    say({ src: me, dest: src, body: { ...answer, type: String(answer.type), in_reply_to: body.msg_id } });
  const begin = async (message: MaelstromMessage): Promise<void> => {
    const { node_id: id, node_ids: ids } = message.body as { node_id?: string; node_ids?: readonly string[] };
    if (typeof id !== 'string' || !Array.isArray(ids)) throw new UsageError('An init names node_id and node_ids.');
    me = id;
    network = new MaelstromNetwork(ids as readonly string[], me, say);
    await startNode(name, ids as readonly string[], me, network);
    store = await openStore(name, ids.length, network);
    reply(message, { type: 'init_ok' });
  };
  for await (const line of createInterface({ input: process.stdin })) {
    const message = messageIn(line);
    if (message === undefined) log(`no message of Maelstrom: ${line.slice(0, 200)}`);
    else if (message.body.type === 'init') await begin(message);
    else if (network?.takes(message) !== true && store !== undefined)
      void answerTo(store, message.body).then((answer) => reply(message, answer));
  }
};

/** Adds `maelstrom` to the command line. */
export const registerMaelstrom = (program: Command): void => {
  program
    .command('maelstrom <system>')
    .description('run a node under Maelstrom, workload lin-kv: ironrsm, ironkv')
    .action(runMaelstrom);
};
