/** The keys that a running node accepts. They follow its configuration and its cluster's membership. */
import type { EndPoint } from '../../spec/endpoint.js';
import type { SenderIdentity } from '../sender-identity.js';
import { type ClientKeys, type KeyLimit, type KeyRing, keysOfClient, objectionTo, type PublicKey } from './key-ring.js';
import type { KeyPair } from './noise.js';
import type { TransportKeys } from './sealing.js';

/** The membership as one node knows it. */
export interface KeyHolders {
  /** The members and the nodes that are being added; `undefined` while the node does not know all of them. */
  readonly current: readonly EndPoint[] | undefined;
  readonly removed: readonly EndPoint[];
}

/** For this long, a removed node may still use its own address, to learn of its removal and to hand over its data. */
export const removalGraceMs = 15_000;

interface Removal {
  readonly key: PublicKey | undefined;
  graceUntilMs: number;
  isGraceOver: boolean;
}

/** The keys of one node. After each change, its transports close the channels of keys that lost their rights. */
export class MemberKeys {
  /** For clients in the node's process, such as its gateway. */
  readonly forClients: ClientKeys;
  readonly forTransport: TransportKeys;
  /** Called when a sender at the address of a removed node is refused. */
  onRemovedSender: (source: EndPoint) => void = () => undefined;
  readonly #configured = new Map<EndPoint, PublicKey>();
  readonly #learned = new Map<EndPoint, PublicKey>();
  readonly #administrators = new Set<EndPoint>();
  readonly #removals = new Map<EndPoint, Removal>();
  #ring: KeyRing;
  #own: readonly KeyPair[];
  #holders: KeyHolders | undefined;
  #revision = 0;

  constructor(keys: ClientKeys & KeyRing) {
    this.#ring = keys;
    this.#own = keys.own === undefined ? [] : [keys.own];
    this.replace(keys);
    this.forClients = {
      members: this.#configured,
      own: keys.own,
      ownKeys: keys.own && (() => this.#own.slice(0, 1)),
      onNews: keys.onNews,
      revision: () => this.#revision,
    };
    const asClient = keysOfClient(this.forClients);
    this.forTransport = {
      ...asClient,
      ownKeys: keys.own && (() => this.#own),
      administrators: this.#administrators,
      keyOf: (target) => (this.#isRevoked(target) ? undefined : asClient.keyOf(target)),
      know: (target, key) => {
        if (key === '' || this.#learned.get(target) === key) return;
        this.#learned.set(target, key);
        asClient.know(target, key);
        this.#revision++;
      },
      objectionTo: (source, key) => this.#objectionTo(source, key.toString('base64')),
    };
  }

  /** The currently authorized keys. `members` omits nodes that were removed or have not been added yet. */
  get ring(): KeyRing {
    const members = [...this.#learned, ...this.#configured].filter(
      ([node]) => !this.#removals.has(node) && this.#holders?.current?.includes(node) !== false,
    );
    return { ...this.#ring, members: new Map(members) };
  }

  /** Whether `source` is the address of a node that has a key and was not removed. */
  trusts(source: EndPoint): boolean {
    return this.#keyOf(source) !== undefined && !this.#removals.has(source);
  }

  /** The limit of `key`, if it has one. */
  limitOf(key: PublicKey): KeyLimit | undefined {
    return this.#ring.limits?.get(key);
  }

  /** The holder of `key`. A node's key is trusted only while that node is a member. */
  senderWith(key: PublicKey): SenderIdentity {
    const { names, administrators, spareKeys } = this.#ring;
    const name = names?.get(key) ?? null;
    const isOfMember = (): boolean =>
      this.ring.members.entries().some(([node, own]) => own === key || spareKeys?.get(node) === key);
    return { name, isTrusted: name === null && isOfMember(), isAdministrator: administrators.keys.has(key) };
  }

  /** Applies the keys of a new configuration. Without `ownKeys`, the node keeps its secret keys. */
  replace(ring: KeyRing & Pick<ClientKeys, 'ownKeys'>): void {
    this.#own = ring.ownKeys?.() ?? this.#own;
    this.#ring = ring;
    this.#configured.clear();
    for (const [node, key] of ring.members) this.#configured.set(node, key);
    this.#administrators.clear();
    for (const address of ring.administrators.from) this.#administrators.add(address);
    this.#revision++;
  }

  /**
   * Applies the current membership, and ends expired grace periods. Call it periodically. Nodes that are already
   * removed at the first call get no grace period, or each restart of this node would make their keys valid again.
   */
  follow(holders: KeyHolders, nowMs: number): void {
    if (JSON.stringify(holders) !== JSON.stringify(this.#holders)) {
      const graceUntilMs = this.#holders === undefined ? nowMs : nowMs + removalGraceMs;
      for (const node of this.#removals.keys()) if (!holders.removed.includes(node)) this.#removals.delete(node);
      for (const node of holders.removed)
        if (!this.#removals.has(node))
          this.#removals.set(node, { key: this.#keyOf(node), graceUntilMs, isGraceOver: false });
      this.#holders = holders;
      this.#revision++;
    }
    for (const removal of this.#removals.values()) {
      const isGraceOver = nowMs >= removal.graceUntilMs;
      if (isGraceOver !== removal.isGraceOver) this.#revision++;
      removal.isGraceOver = isGraceOver;
    }
  }

  /** Gives a removed node another grace period, from the next `follow` on. */
  renewGrace(node: EndPoint, nowMs: number): void {
    const removal = this.#removals.get(node);
    if (removal !== undefined) removal.graceUntilMs = nowMs + removalGraceMs;
  }

  /** Ends a removed node's grace period, at the next `follow`. */
  endGrace(node: EndPoint): void {
    const removal = this.#removals.get(node);
    if (removal !== undefined) removal.graceUntilMs = -Infinity;
  }

  #keyOf(node: EndPoint): PublicKey | undefined {
    return this.#configured.get(node) ?? this.#learned.get(node);
  }

  /**
   * Whether `node` was removed and its grace period is over. If the operator has since configured another key for that
   * address, the key belongs to a replacement node and is not revoked.
   */
  #isRevoked(node: EndPoint): boolean {
    const removal = this.#removals.get(node);
    return removal?.isGraceOver === true && (this.#configured.get(node) ?? removal.key) === removal.key;
  }

  #objectionTo(source: EndPoint, key: PublicKey): string | undefined {
    if (this.#isRevoked(source)) {
      this.onRemovedSender(source);
      return 'the node at that address was removed from the cluster';
    }
    const ofNode = this.#keyOf(source);
    if (ofNode !== undefined) {
      // A change of a removed node's key must not make its old key valid again, as the spare one.
      const isRemovedKey = key !== ofNode && this.#removals.get(source)?.key === key;
      if (isRemovedKey) return 'its key belongs to a node that was removed from the cluster';
      return objectionTo({ ...this.#ring, members: new Map([[source, ofNode]]) }, source, key);
    }
    const objection = objectionTo(this.ring, source, key);
    const isOfNode = !this.#administrators.has(source) && [...this.#configured.values()].includes(key);
    return objection !== undefined && isOfNode ? 'its key belongs to a node that is not a member' : objection;
  }
}
