/** The messages between the members of a replicated group and its clients and administrators. */
import type { EndPoint } from '../../spec/endpoint.js';
import { type Schema, schema } from './schema.js';

/** A node of a group. `key` is its public key, or empty. */
export interface GroupMember {
  readonly address: EndPoint;
  readonly key: string;
}

/** The members of a group. Of two lists for one group, the one with the higher `configuration` is newer. */
export interface GroupRoster {
  readonly group: string;
  readonly configuration: number;
  readonly members: readonly GroupMember[];
}

/** What a node knows about its group. `members` are the voters. */
export interface GroupStatus extends GroupRoster {
  readonly tag: 'groupStatus';
  /** The request's nonce, or 0 if a follower is redirecting a client to the leader. */
  readonly nonce: number;
  /** The node's incarnation ID. */
  readonly life: number;
  readonly term: number;
  readonly leader: EndPoint | null;
  readonly learners: readonly GroupMember[];
  /** The other groups. */
  readonly groups: readonly GroupRoster[];
}

/** Every message of `groupSchema`. Administrators repeat a command until a `groupStatus` shows its effect. */
export type GroupMessage =
  | { readonly tag: 'groupRequest'; readonly nonce: number }
  | GroupStatus
  | {
      readonly tag: 'groupChange';
      readonly configuration: number;
      readonly add: GroupMember | null;
      readonly remove: EndPoint | null;
    }
  /** Makes this incarnation the first voter of a new group. `key` is the node's public key, or empty. */
  | { readonly tag: 'groupFound'; readonly life: number; readonly key: string }
  /** Tells a group where the members of another group are. */
  | ({ readonly tag: 'groupIntroduce' } & GroupRoster)
  /** Asks the leader of `term` to transfer leadership to the voter `to`, or to one of its choice if `to` is null. */
  | { readonly tag: 'transferLeadership'; readonly term: number; readonly to: EndPoint | null };

const [nameLengthMax, keyLengthMax, membersMax, groupsMax] = [63, 64, 64, 256];

/**
 * The schema of a group's status and admin messages. In `joinSchemas`, put it directly after the replicated system's
 * schema. Messages are numbered by position, so clients can then omit the schemas that follow it.
 */
export const groupSchema: Schema<GroupMessage> = schema((S) => {
  const member = S.struct<GroupMember>({ address: S.endPoint, key: S.text(keyLengthMax) });
  const members = S.list<GroupMember>(member, membersMax);
  const roster = { group: S.text(nameLengthMax), configuration: S.nat, members };
  return S.sum('tag')({
    groupRequest: S.struct({ tag: S.literal('groupRequest'), nonce: S.nat }),
    groupStatus: S.struct({
      tag: S.literal('groupStatus'),
      nonce: S.nat,
      ...roster,
      life: S.nat,
      term: S.nat,
      leader: S.nullable(S.endPoint),
      learners: members,
      groups: S.list<GroupRoster>(S.struct<GroupRoster>(roster), groupsMax),
    }),
    groupChange: S.struct({
      tag: S.literal('groupChange'),
      configuration: S.nat,
      add: S.nullable<GroupMember>(member),
      remove: S.nullable(S.endPoint),
    }),
    groupFound: S.struct({ tag: S.literal('groupFound'), life: S.nat, key: S.text(keyLengthMax) }),
    groupIntroduce: S.struct({ tag: S.literal('groupIntroduce'), ...roster }),
    transferLeadership: S.struct({ tag: S.literal('transferLeadership'), term: S.nat, to: S.nullable(S.endPoint) }),
  });
});
