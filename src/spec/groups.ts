/** Groups: the nodes that replicate one host of a system (docs/ironkv.md). */
import { type EndPoint, endPoint } from './endpoint.js';

/** Names under `.invalid` never resolve (RFC 6761), so no node can have a group's address. */
const suffix = '.group.invalid:1';

/** The fields of a node's configuration that determine its group. */
interface Assigned {
  readonly joined?: boolean;
  readonly group?: string;
}

/** The nodes of a cluster configuration that have the same `group`. */
export interface NodeGroup<N> {
  readonly name: string;
  /** The endpoint of the replicated host. */
  readonly address: EndPoint;
  readonly nodes: readonly N[];
  /** Whether the group was added to a running cluster, in which case all its nodes are marked `joined`. */
  readonly joined: boolean;
}

/** Whether `text` can name a group: 1 to 63 lowercase letters, digits, `_` and inner `-`, as in a host name. */
export const isGroupName = (text: string): boolean => /^(?!-)[a-z0-9_-]{1,63}(?<!-)$/.test(text);

/** The endpoint of a group's host. It depends only on the name, so it survives the replacement of every member. */
export const groupAddress = (name: string): EndPoint => endPoint(`${name}${suffix}`);

/** The inverse of `groupAddress`; `undefined` for any other endpoint. */
export const groupNameOf = (address: string): string | undefined =>
  address.endsWith(suffix) ? address.slice(0, -suffix.length) : undefined;

/** The groups of `nodes`, in the order of their first nodes; empty for a cluster without groups. */
export const groupsOf = <N extends Assigned>(nodes: readonly N[]): readonly NodeGroup<N>[] =>
  [...new Set(nodes.flatMap(({ group }) => group ?? []))].map((name) => {
    const own = nodes.filter(({ group }) => group === name);
    return { name, address: groupAddress(name), nodes: own, joined: own.every(({ joined }) => joined === true) };
  });
