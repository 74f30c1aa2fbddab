/** A number that only grows, and survives a lost disk. Try `npx ironkeel check ./examples/watermark.ts`. */
import { type EndPoint, messagesOf, S, service, type TypeOf } from 'ironkeel';
import { type HandlerContext, handlers, type RequestId } from 'ironkeel/transformers';

export const api = service({
  name: 'watermark',
  init: 0,
  requests: {
    // A node that lost its disk cannot recognize a retry, so executing a request twice must do no harm.
    raise: { args: { to: S.nat }, apply: (mark, { to }) => [Math.max(mark, to), 'ok'] },
    get: { returns: S.nat, read: (mark) => mark },
  },
});

// An answer repeats the incarnation ID of its question, because an answer to an earlier incarnation may still arrive.
const messages = messagesOf({
  store: { incarnation: S.nat, mark: S.nat },
  stored: { incarnation: S.nat, mark: S.nat },
  recover: { incarnation: S.nat },
  report: { incarnation: S.nat, mark: S.nat },
});

type Context = HandlerContext<TypeOf<typeof messages>, number | 'ok'>;

export interface Node {
  readonly mark: number;
  readonly incarnation: number;
  /** The nodes that have reported their mark since this one lost its disk, or `null` if it is not recovering. */
  readonly reporters: readonly EndPoint[] | null;
  /** On the first node: the request in flight, and the nodes that have stored `mark` for it. */
  readonly waiting: {
    readonly request: RequestId;
    readonly isRead: boolean;
    readonly holders: readonly EndPoint[];
  } | null;
}

/** Sends the node's open question, if it has one, and repeats it every 30 ms. */
const ask = (node: Node, { broadcast, setTimeout }: Context): Node => {
  const { mark, incarnation, reporters, waiting } = node;
  if (reporters === null && waiting === null) return node;
  broadcast(reporters === null ? { tag: 'store', incarnation, mark } : { tag: 'recover', incarnation });
  setTimeout(30);
  return node;
};

const including = (nodes: readonly EndPoint[], node: EndPoint): readonly EndPoint[] => [...new Set([...nodes, node])];

export const recovery = {
  start: (initial: Node, incarnation: number): Node => ({ ...initial, incarnation, reporters: [] }),
  isRecovering: (node: Node): boolean => node.reporters !== null,
  // A recovering node needs a report from every other node, so two of them would wait for each other.
  nodesMax: 1,
};

const onInput = (node: Node, input: TypeOf<typeof api.request>, request: RequestId, context: Context) => {
  const [first = context.me] = context.nodes;
  if (context.me !== first) {
    context.redirect(request, first);
    return node;
  }
  if (node.reporters !== null || node.waiting !== null) return undefined;
  const mark = input.tag === 'raise' ? Math.max(node.mark, input.to) : node.mark;
  return ask({ ...node, mark, waiting: { request, isRead: input.tag === 'get', holders: [context.me] } }, context);
};

const onMessage = (
  node: Node,
  message: TypeOf<typeof messages>,
  source: EndPoint,
  { nodes, send, reply }: Context,
): Node | undefined => {
  const { incarnation } = message;
  if (node.reporters !== null) {
    // A recovering node answers nothing, because it may have forgotten a mark that it confirmed.
    if (message.tag !== 'report' || incarnation !== node.incarnation) return undefined;
    const reporters = including(node.reporters, source);
    const mark = Math.max(node.mark, message.mark);
    return { ...node, mark, reporters: reporters.length < nodes.length - 1 ? reporters : null };
  }
  if (message.tag === 'recover') {
    send(source, { tag: 'report', incarnation, mark: node.mark });
    return node;
  }
  if (message.tag === 'store') {
    send(source, { tag: 'stored', incarnation, mark: message.mark });
    return { ...node, mark: Math.max(node.mark, message.mark) };
  }
  const isAnswer = message.tag === 'stored' && incarnation === node.incarnation && message.mark === node.mark;
  if (node.waiting === null || !isAnswer) return undefined;
  const holders = including(node.waiting.holders, source);
  if (2 * holders.length <= nodes.length) return { ...node, waiting: { ...node.waiting, holders } };
  reply(node.waiting.request, node.waiting.isRead ? node.mark : 'ok');
  return { ...node, waiting: null };
};

export const parts = {
  name: 'watermark',
  nodes: [3, 7] as const,
  api,
  messages,
  recovery,
  init: (): Node => ({ mark: 0, incarnation: 0, reporters: null, waiting: null }),
  onStart: ask,
  onTimeout: ask,
  onInput,
  onMessage,
};

export const watermark = handlers(parts);
