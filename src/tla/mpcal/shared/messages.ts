/** The messages of a compiled system. TLA+ values travel as the JSON of `textOf`. */
import { bootSchema } from '../../../network/codec/boot-schema.js';
import { joinSchemas } from '../../../network/codec/join.js';
import { schema, type TypeOf } from '../../../network/codec/schema.js';
import { type EndPoint, isIpv4EndPoint, parseEndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { brief, mismatch } from '../values/contents.js';
import { textOf } from '../values/text.js';
import type { NodeLayout, ProcessState } from './layout.js';
import { errorTextOf } from './rejection.js';
import type { ClientReply, ClientRequest } from './resource.js';

/** The longest value, such as a snapshot, in characters of JSON. */
const valueLengthMax = 2 ** 28;

const argumentLengthMax = 2 ** 20;

const statusLengthMax = 1000;

const ownSchema = schema((S) =>
  S.sum('tag')({
    resource: S.struct({ tag: S.literal('resource'), resource: S.int(0, 65_535), payload: S.text(valueLengthMax) }),
    request: S.struct({
      tag: S.literal('request'),
      session: S.nat,
      seqno: S.nat,
      name: S.text(64),
      args: S.list(S.text(argumentLengthMax), 24),
    }),
    reply: S.struct({ tag: S.literal('reply'), session: S.nat, seqno: S.nat, result: S.text(valueLengthMax) }),
    redirect: S.struct({ tag: S.literal('redirect'), session: S.nat, seqno: S.nat, node: S.nat }),
    statusRequest: S.struct({ tag: S.literal('statusRequest'), nonce: S.nat }),
    status: S.struct({ tag: S.literal('status'), nonce: S.nat, processes: S.text(statusLengthMax), dropped: S.nat }),
  }),
);

export const nodeSchema = joinSchemas(ownSchema, bootSchema);

export type NodeMessage = TypeOf<typeof nodeSchema>;

export type Message<T extends NodeMessage['tag']> = Extract<NodeMessage, { readonly tag: T }>;

export const requestOf = (source: EndPoint, { session, seqno, name, args }: Message<'request'>): ClientRequest => ({
  client: `${source}/${session}`,
  seqno,
  name,
  args,
});

/** The target and the message of a reply. Throws a `DataError` unless `client` and `seqno` are those of a request. */
export const replyOf = (client: string, seqno: number, reply: ClientReply): readonly [EndPoint, NodeMessage] => {
  const slash = client.lastIndexOf('/');
  const target = client.slice(0, slash);
  const session = Number(client.slice(slash + 1));
  if (!Number.isSafeInteger(session) || session < 0 || (!isIpv4EndPoint(target) && E.isLeft(parseEndPoint(target))))
    mismatch(client, 'the field "client" of a request');
  if (seqno < 0) mismatch(seqno, 'the field "seqno" of a request');
  const message: NodeMessage =
    'node' in reply
      ? { tag: 'redirect', session, seqno, node: reply.node }
      : { tag: 'reply', session, seqno, result: errorTextOf(reply.result) ?? textOf(reply.result) };
  return [target as EndPoint, message];
};

export const statusOf = (
  nonce: number,
  layout: NodeLayout,
  states: readonly ProcessState[],
  dropped: number,
): NodeMessage => {
  const lines = layout.processes.map(({ instance, self }, i) => `${instance}[${brief(self)}] at ${states[i]?.pc}`);
  // Cutting the text could split a surrogate pair, which the codec refuses.
  const processes = lines
    .join(', ')
    .replace(/[\ud800-\udfff]/g, '?')
    .slice(0, statusLengthMax);
  return { tag: 'status', nonce, processes, dropped };
};
