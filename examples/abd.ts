/** A multi-writer ABD register (Attiya, Bar-Noy and Dolev, 1995). Try `npx ironkeel check ./examples/abd.ts`. */
import { type EndPoint, messagesOf, networks, S, service, type TypeOf } from 'ironkeel';
import { type HandlerContext, handlers, type RequestId } from 'ironkeel/transformers';

const value = S.nullable(S.text(64));

export const api = service({
  name: 'register',
  init: null as string | null,
  requests: {
    write: { args: { value: S.text(64) }, apply: (_, { value }) => [value, 'ok'] },
    read: { returns: value, read: (state) => state },
  },
});

const copy = S.struct({ stamp: S.nat, value });
const messages = messagesOf({
  query: { round: S.nat },
  store: { round: S.nat, copy },
  report: { round: S.nat, copy },
  stored: { round: S.nat },
});

type Copy = TypeOf<typeof copy>;
type Context = HandlerContext<TypeOf<typeof messages>, string | null>;

/** An operation first queries a majority for the newest copy, and then stores a copy at a majority. */
interface Operation {
  readonly request: RequestId;
  /** `null` for a read. */
  readonly written: string | null;
  readonly phase: 'query' | 'store';
  readonly copy: Copy;
  readonly heard: readonly EndPoint[];
}

interface Node {
  readonly copy: Copy;
  readonly round: number;
  readonly operation: Operation | null;
}

const newer = (a: Copy, b: Copy): Copy => (b.stamp > a.stamp ? b : a);

const send = (node: Node, { broadcast, setTimeout }: Context): Node => {
  const { round, operation } = node;
  if (operation === null) return node;
  broadcast(operation.phase === 'query' ? { tag: 'query', round } : { tag: 'store', round, copy: operation.copy });
  setTimeout(30);
  return node;
};

const begin = (node: Node, operation: Omit<Operation, 'heard'>, context: Context): Node => {
  const copy = newer(node.copy, operation.copy);
  return send({ copy, round: node.round + 1, operation: { ...operation, heard: [context.me] } }, context);
};

const onMajority = (node: Node, operation: Operation, context: Context): Node => {
  const { request, written, phase, copy } = operation;
  if (phase === 'store') {
    context.reply(request, written === null ? copy.value : 'ok');
    context.clearTimeout();
    return { ...node, operation: null };
  }
  // The last digit of a stamp identifies the writer.
  const stamp = copy.stamp - (copy.stamp % 10) + 10 + context.nodes.indexOf(context.me);
  // A read writes its copy back. Otherwise a later read could ask another majority, and return an older value.
  const next = written === null ? copy : { stamp, value: written };
  return begin(node, { ...operation, phase: 'store', copy: next }, context);
};

export const abd = handlers({
  name: 'abd',
  nodes: [3, 7],
  api,
  messages,
  liveUnder: networks,
  init: (): Node => ({ copy: { stamp: 0, value: null }, round: 0, operation: null }),
  onInput: (node, input, request, context) => {
    // A busy node ignores the request, and the client retries it.
    if (node.operation !== null) return undefined;
    const written = input.tag === 'write' ? input.value : null;
    return begin(node, { request, written, phase: 'query', copy: node.copy }, context);
  },
  onMessage: (node, message, source, context) => {
    const { tag, round } = message;
    if (tag === 'query' || tag === 'store') {
      context.send(source, tag === 'query' ? { tag: 'report', round, copy: node.copy } : { tag: 'stored', round });
      return tag === 'query' ? node : { ...node, copy: newer(node.copy, message.copy) };
    }
    if (node.operation === null || round !== node.round || node.operation.heard.includes(source)) return undefined;
    const heard = [...node.operation.heard, source];
    const copy = tag === 'report' ? newer(node.operation.copy, message.copy) : node.operation.copy;
    const operation = { ...node.operation, heard, copy };
    return 2 * heard.length > context.nodes.length ? onMajority(node, operation, context) : { ...node, operation };
  },
  onTimeout: send,
});
