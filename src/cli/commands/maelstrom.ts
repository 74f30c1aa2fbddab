/** `ironkeel maelstrom`: runs one node under Maelstrom, which exchanges JSON with it over stdin and stdout. */
import { createInterface } from 'node:readline';
import type { Command } from 'commander';
import type { LoadedCluster } from '../../cluster/registry/cluster-config.js';
import { systemNamed } from '../../cluster/registry/systems.js';
import { contextOf, toolsOf } from '../../cluster/registry/tool-context.js';
import type { System } from '../../define/define-system.js';
import type { StoreTool } from '../../define/tools/store.js';
import { parseConfig } from '../../operations/config/cluster-file.js';
import type { ServeOptions } from '../../operations/real-node/serve.js';
import { UsageError } from '../../platform/outcome.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { violationWords } from '../../tools/status/violation-words.js';
import { addressAt, type MaelstromMessage, MaelstromNetwork } from '../maelstrom/network.js';
import { answerTo, type TextStore } from '../maelstrom/store.js';

/** Shorter than Maelstrom's own request timeout. */
const timeoutMs = 4_000;

const log = (line: string): void => {
  process.stderr.write(`${line}\n`);
};

const say = (message: MaelstromMessage): void => {
  process.stdout.write(`${JSON.stringify(message)}\n`);
};

const text = new TextDecoder();
const bytes = (words: string): Uint8Array => new TextEncoder().encode(words);

/** Opens the store with text for keys and values. The client's socket is inside this process. */
const openStore = async (tool: StoreTool, cluster: LoadedCluster, network: MaelstromNetwork): Promise<TextStore> => {
  const socket = { cluster: cluster.config.cluster, datagramBytesMax: 8192, dgram: network.dgram };
  const opened = await tool.open({ ...contextOf(cluster), socket }, timeoutMs);
  if (E.isLeft(opened)) throw new UsageError(`The client cannot be opened: ${opened.left}.`);
  const store = opened.right;
  const textIn = E.map((value: Uint8Array | null) => (value === null ? null : text.decode(value)));
  return {
    get: async (key) => textIn(await store.get(bytes(key))),
    set: (key, value) => store.set(bytes(key), bytes(value)),
    compareAndSet: (key, old, value) => store.compareAndSet(bytes(key), old === null ? null : bytes(old), bytes(value)),
  };
};

/** The configuration of a cluster of the nodes that Maelstrom names. */
const clusterOf = (system: System, { application }: StoreTool, ids: readonly string[]): LoadedCluster => {
  const nodes = ids.map((id, place) => ({ id, address: addressAt(place) }));
  const file = JSON.stringify({ cluster: 'maelstrom', system: system.name, application, nodes });
  const config = parseConfig(file, system.name, [system]);
  if (E.isLeft(config)) throw new UsageError(...config.left);
  return { config: config.right, system };
};

/** Starts the node at `me` in memory. It bootstraps once all nodes have reached each other. */
const startNode = async ({ config, system }: LoadedCluster, me: EndPoint, network: MaelstromNetwork): Promise<void> => {
  const options: ServeOptions = {
    me,
    ...{ check: 'inline', understudy: true, dgram: network.dgram },
    onRefused: ({ violation }) => log(`a step was refused: ${violationWords(violation)}`),
    objection: () => undefined,
    onBirth: () => log('joined the cluster'),
    onReturning: () => log('lost its state, and is waiting to rejoin'),
    onExcluded: () => log('cannot join the cluster'),
    onWaiting: () => undefined,
    onStateNotWritten: log,
  };
  const served = await system.serve(config, options, 'host');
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
  const system = await systemNamed(name);
  const { store: tool } = await toolsOf(system);
  if (tool === undefined)
    throw new UsageError(`Maelstrom's workload lin-kv needs a key-value store, and the tools of "${name}" have none.`);
  let network: MaelstromNetwork | undefined;
  let store: TextStore | undefined;
  let me = '';
  const reply = ({ src, body }: MaelstromMessage, answer: Readonly<Record<string, unknown>>): void =>
    say({ src: me, dest: src, body: { ...answer, type: String(answer.type), in_reply_to: body.msg_id } });
  const begin = async (message: MaelstromMessage): Promise<void> => {
    const { node_id: id, node_ids: ids } = message.body as { node_id?: string; node_ids?: readonly string[] };
    if (typeof id !== 'string' || !Array.isArray(ids))
      throw new UsageError("Maelstrom's init message must contain node_id and node_ids.");
    me = id;
    network = new MaelstromNetwork(ids as readonly string[], me, say);
    const cluster = clusterOf(system, tool, ids as readonly string[]);
    await startNode(cluster, addressAt(ids.indexOf(me)), network);
    store = await openStore(tool, cluster, network);
    reply(message, { type: 'init_ok' });
  };
  for await (const line of createInterface({ input: process.stdin })) {
    const message = messageIn(line);
    if (message === undefined) log(`ignored a line that is not a Maelstrom message: ${line.slice(0, 200)}`);
    else if (message.body.type === 'init') await begin(message);
    else if (network?.takes(message) !== true && store !== undefined)
      void answerTo(store, message.body).then((answer) => reply(message, answer));
  }
};

/** Adds `maelstrom` to the command line. */
export const registerMaelstrom = (program: Command): void => {
  program
    .command('maelstrom')
    .argument('<system>', 'a system with a key-value store, by name or module path')
    .description(
      'Run one node under Maelstrom. Supports the lin-kv workload, for systems with a key-value store. Maelstrom starts this command and talks to it over standard input and output.',
    )
    .action(runMaelstrom);
};
