/** The messages of `replicated(system)`, around those of the inner system (GROUPS.md, "Messages"). */
import {
  type Boot,
  bootSchema,
  type EndPoint,
  type GroupMessage,
  groupSchema,
  joinSchemas,
  type Schema,
  schema,
  tagsOf,
} from '../../../../src/host/index.js';
import { type Peered, type PeerMessage, peerFields } from '../messages.js';

/** A message of the inner system. */
export interface InnerMessage {
  readonly tag: string;
}

/** An inner message from one group to another. It goes to every member of `to`. */
export interface Relay {
  readonly tag: 'relay';
  readonly from: EndPoint;
  readonly to: EndPoint;
  readonly message: InnerMessage;
}

/** The sender's `group` has recorded this `configuration` of the receiver's group. */
export interface GroupIntroduced {
  readonly tag: 'groupIntroduced';
  readonly group: string;
  readonly configuration: number;
}

/** An append that also carries a time which the log's clock has reached. */
export type TimedAppend = Peered<'append'> & { readonly time: number };

/** An inner message to or from a client. It stands for all of them, whether or not `Envelope` wraps them. */
export interface Enveloped {
  readonly tag: 'inner';
  readonly message: InnerMessage;
}

/** Every message of a replicated system. */
export type ReplicatedMessage = Enveloped | GroupMessage | Relay | GroupIntroduced | PeerMessage | Boot;

/** How the messages of one inner system travel between its clients and the members of a group. */
export interface Envelope {
  readonly schema: Schema<ReplicatedMessage>;
  /** The tags under which they travel. */
  readonly tags: readonly 'inner'[];
  readonly wrap: (message: InnerMessage) => ReplicatedMessage;
  /** `undefined` for a message of the transformer itself. */
  readonly unwrap: (message: ReplicatedMessage) => InnerMessage | undefined;
}

const memberSchema = (inner: Schema<InnerMessage>): Schema<Relay | GroupIntroduced | PeerMessage> =>
  schema((S) =>
    S.sum('tag')({
      ...peerFields(S, { time: S.nat }),
      relay: S.struct({ tag: S.literal('relay'), from: S.endPoint, to: S.endPoint, message: inner(S) }),
      groupIntroduced: S.struct({ tag: S.literal('groupIntroduced'), group: S.text(63), configuration: S.nat }),
    }),
  );

/**
 * Inner messages keep their bytes, so the inner system's clients need no other codec. They are wrapped only if one of
 * their tags is also a tag of the transformer.
 */
export const envelopeOf = (inner: Schema<InnerMessage>): Envelope => {
  const own = [groupSchema, bootSchema, memberSchema(inner)] as const;
  const innerTags = new Set(tagsOf(inner));
  if (tagsOf(...own).some((tag) => innerTags.has(tag))) {
    const wrapped = schema<Enveloped>((S) =>
      S.sum('tag')({ inner: S.struct({ tag: S.literal('inner'), message: inner(S) }) }),
    );
    return {
      schema: joinSchemas(wrapped, ...own),
      tags: ['inner'],
      wrap: (message) => ({ tag: 'inner', message }),
      unwrap: (message) => (message.tag === 'inner' ? message.message : undefined),
    };
  }
  return {
    schema: joinSchemas(inner as Schema<Enveloped>, ...own),
    tags: [...innerTags] as 'inner'[],
    wrap: (message) => message as Enveloped,
    unwrap: (message) => (innerTags.has(message.tag) ? message : undefined),
  };
};
