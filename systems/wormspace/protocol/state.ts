/** The protocol state of a node (README.md, "State"). Every node has a library; only a server uses the other parts. */
import { type EndPoint, type Packet, PersistentMap, type Successor } from '../../../src/protocol/index.js';
import type { Call } from '../shared/calls.js';
import type { Configuration } from '../shared/configuration.js';
import type { Asker, Chain, WormMessage } from '../shared/messages.js';

/** A server's vote for a register; `value` is `null` if it has not voted. */
export interface Vote {
  readonly voted: number;
  readonly value: Uint8Array | null;
}

/** A server's copy of a register. On a chain, both ballots stay 0. */
export interface Cell extends Vote {
  readonly promised: number;
  readonly watchers: readonly Asker[];
}

export interface Store {
  readonly cells: PersistentMap<number, Cell>;
  /** Every segment with a cell or a promise, and the ballot that was promised for all of its data registers. */
  readonly segments: PersistentMap<number, number>;
  /** The highest trimmed segment of each space that has one, ascending. */
  readonly watermarks: readonly number[];
}

/** A call in progress. */
export interface Operation {
  /** `null` for a server's own write to a configuration register. */
  readonly caller: EndPoint | null;
  readonly id: number;
  readonly call: Call;
  /** Whether it is still reading the segment's metadata register. */
  readonly lookup: boolean;
  readonly phase: 'query' | 'prepare' | 'accept' | 'backoff' | 'drop' | 'chain';
  readonly ballot: number;
  /** The value of the accept phase. */
  readonly value: Uint8Array | null;
  /** Whether the call's own value has left this node. */
  readonly offered: boolean;
  /** The replies of this phase, by server index. In a segment capture, `voted` holds the reply's `free`. */
  readonly replies: readonly (Vote | null)[];
  readonly attempts: number;
  readonly dueMs: number;
}

export interface Library {
  readonly incarnation: number;
  /** The nonce of the next operation. */
  readonly nonce: number;
  /** By nonce. */
  readonly operations: PersistentMap<number, Operation>;
  /** By `address % spentSlots`. */
  readonly spent: PersistentMap<number, { readonly address: number; readonly ballot: number }>;
  /** Segments that are known to be allocated, the latest first. */
  readonly allocated: readonly number[];
  /** Watermarks that are known to be in effect. */
  readonly trimmed: readonly number[];
  /** The index of the server that last led the chain. */
  readonly head: number;
  readonly retryAtMs: number | null;
}

/** A server's place in the chain. */
export interface Link {
  readonly chain: Chain;
  /** The last epoch in which this server had every value that earlier epochs committed. */
  readonly synced: number;
  /** The key from which the state transfer continues. */
  readonly cursor: number;
  /** When this server last sealed the epoch; `null` while the epoch is open. */
  readonly sealedMs: number | null;
  /** While it collects seals: each server's `synced`, by index. */
  readonly seals: readonly (number | null)[] | null;
  /** Whether a removed server has asked this head to rejoin. */
  readonly joining: boolean;
  /** The time of each server's last heartbeat, by index. */
  readonly heardMs: readonly number[];
  readonly heartbeatAtMs: number;
}

export interface Node {
  readonly me: EndPoint;
  readonly constants: Configuration;
  readonly library: Library;
  readonly store: Store;
  readonly link: Link;
}

export type Step = Successor<Node, WormMessage>;

export const initialLibrary: Library = {
  incarnation: 0,
  nonce: 0,
  operations: PersistentMap.empty(),
  spent: PersistentMap.empty(),
  allocated: [],
  trimmed: [],
  head: 0,
  retryAtMs: null,
};

export const initialNode = (constants: Configuration, me: EndPoint): Node => ({
  me,
  constants,
  library: initialLibrary,
  store: { cells: PersistentMap.empty(), segments: PersistentMap.empty(), watermarks: [] },
  link: {
    chain: { epoch: 1, members: constants.roles.server.map((_, index) => index), base: 1 },
    synced: 1,
    cursor: 0,
    sealedMs: null,
    seals: null,
    joining: false,
    heardMs: constants.roles.server.map(() => 0),
    heartbeatAtMs: 0,
  },
});

/** The index of a server; -1 for any other address. */
export const serverIndex = (s: Node, address: EndPoint): number => s.constants.roles.server.indexOf(address);

export const to = (s: Node, target: EndPoint, message: WormMessage): Packet<WormMessage> => ({
  source: s.me,
  target,
  message,
});

export const toServer = (s: Node, index: number, message: WormMessage): Packet<WormMessage> =>
  to(s, s.constants.roles.server[index] as EndPoint, message);

export const toServers = (s: Node, message: WormMessage): Packet<WormMessage>[] =>
  s.constants.roles.server.map((server) => to(s, server, message));

export const silently = (state: Node): Step => ({ state, sends: [] });
