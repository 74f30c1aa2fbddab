/** A key-value store as event handlers. The first node is the primary, and copies each write to all backups. */
import { type EndPoint, messagesOf, PersistentMap, S, service } from 'ironkeel';
import { handlers, type RequestId } from 'ironkeel/transformers';

const key = S.text(64);
const value = S.text(256);

/** What clients may rely on. The checks compare the cluster's replies with this sequential code. */
export const api = service({
  name: 'NAME',
  init: PersistentMap.empty<string, string>(),
  requests: {
    put: { args: { key, value }, apply: (data, { key, value }) => [data.set(key, value), 'ok'] },
    get: { args: { key }, returns: S.nullable(value), read: (data, { key }) => data.get(key) ?? null },
  },
});

const messages = messagesOf({ copy: { version: S.nat, key, value }, copied: { version: S.nat } });

interface Write {
  readonly request: RequestId;
  readonly copy: { readonly tag: 'copy'; readonly version: number; readonly key: string; readonly value: string };
  /** The backups that have not confirmed it. */
  readonly waiting: readonly EndPoint[];
}

interface Node {
  readonly data: PersistentMap<string, string>;
  /** The number of writes in `data`. */
  readonly version: number;
  /** On the primary: the write in flight. */
  readonly write: Write | null;
}

const resendMs = 50;

const applied = ({ data }: Node, { version, key, value }: Write['copy']): Node => ({
  data: data.set(key, value),
  version,
  write: null,
});

// A handler returns the node's new state, or `undefined` to ignore the event. It never changes the old state.
export const system = handlers({
  name: 'NAME',
  nodes: [3, 7],
  api,
  messages,
  init: (): Node => ({ data: api.init, version: 0, write: null }),
  onInput: (node, input, request, { me, nodes: [primary = me, ...backups], ...context }) => {
    if (me !== primary) {
      context.redirect(request, primary);
      return node;
    }
    if (input.tag === 'get') {
      context.reply(request, node.data.get(input.key) ?? null);
      return node;
    }
    // The primary takes one write at a time. The client of another one retries.
    if (node.write !== null) return undefined;
    const copy = { ...input, tag: 'copy', version: node.version + 1 } as const;
    context.broadcast(copy);
    context.setTimeout(resendMs);
    return { ...node, write: { request, copy, waiting: backups } };
  },
  onMessage: (node, message, source, context) => {
    if (message.tag === 'copy') {
      context.send(source, { tag: 'copied', version: message.version });
      return message.version === node.version + 1 ? applied(node, message) : node;
    }
    const { write } = node;
    if (write === null || message.version !== write.copy.version) return undefined;
    const waiting = write.waiting.filter((backup) => backup !== source);
    if (waiting.length > 0) return { ...node, write: { ...write, waiting } };
    context.reply(write.request, 'ok');
    context.clearTimeout();
    return applied(node, write.copy);
  },
  onTimeout: (node, context) => {
    if (node.write === null) return node;
    for (const backup of node.write.waiting) context.send(backup, node.write.copy);
    context.setTimeout(resendMs);
    return node;
  },
  invariants: {
    'no backup is behind the primary': (nodes) => {
      const [primary = 0, ...backups] = [...nodes.values()].map(({ version }) => version);
      return backups.every((version) => version >= primary);
    },
  },
  // A write needs every node, so progress is required only on networks without crashes.
  liveUnder: ['busy', 'partition'],
});
