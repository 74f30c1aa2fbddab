/** A client's socket on which each replicated group looks like one host, at the group's address. */
import type { Codec } from '../network/codec/codec.js';
import type { GroupMessage, GroupStatus } from '../network/codec/group-schema.js';
import type { Datum } from '../network/inbox.js';
import { openTransport, Transport } from '../network/transport.js';
import type { EndPoint } from '../spec/endpoint.js';
import { groupNameOf, isGroupName } from '../spec/groups.js';
import { E } from '../spec/prelude.js';
import { type GroupMembers, GroupRouter } from './group-router.js';
import { type ClientSocketOptions, clientTransportOptions } from './session-port.js';

type Contacts = GroupRouter<Uint8Array>['contacts'];

type GroupSocketOptions = ClientSocketOptions & { readonly groups: GroupMembers };

const isStatus = (message: unknown): message is GroupStatus => (message as GroupMessage).tag === 'groupStatus';

class GroupTransport<M> extends Transport<M> {
  readonly #router: GroupRouter<Uint8Array>;
  readonly #nowMs: () => number;
  readonly #unfollow: (() => void) | undefined;
  #deliver: () => void = () => undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(
    { groups, memberList }: GroupSocketOptions,
    request: (nonce: number) => Uint8Array,
    ...parts: ConstructorParameters<typeof Transport<M>>
  ) {
    super(...parts);
    this.#nowMs = parts[2].nowMs;
    this.#router = new GroupRouter(groups, {
      send: (member, bytes) => super.send(member, bytes),
      ask: (member) => super.send(member, request(1)),
      announce: (member, bytes) => super.send(member, request(bytes)),
      know: (member, key) => super.know(member, key),
      listed: (members) => memberList?.report(members, (one, other) => this.isSameHost(one, other)),
      bytesOf: (bytes) => bytes.length,
    });
    this.#unfollow = memberList?.follow((member) => this.#router.meet(member));
    super.onMessages(this.#translate);
    this.useRelays();
  }

  get contacts(): Contacts {
    return this.#router.contacts;
  }

  override send(target: EndPoint, bytes: Uint8Array): void {
    this.#router.send(target, bytes, this.#nowMs());
    this.#arm();
  }

  override onMessages(callback: () => void): void {
    this.#deliver = callback;
  }

  override onBirth(callback: (source: EndPoint, birth: number) => boolean): void {
    let isFirst = true;
    super.onBirth((source, birth) => {
      if (!callback(this.#router.groupOf(source) ?? source, birth)) return false;
      if (!isFirst) this.#router.reset();
      isFirst = false;
      return true;
    });
  }

  override know(member: EndPoint, key: string): void {
    if (groupNameOf(member) === undefined) super.know(member, key);
  }

  override close(): Promise<void> {
    this.#isClosed = true;
    this.#unfollow?.();
    clearTimeout(this.#timer);
    return super.close();
  }

  readonly #translate = (): void => {
    const kept: Datum<M>[] = [];
    let sawStatus = false;
    for (let datum = this.inbox.shift(); datum !== undefined; datum = this.inbox.shift()) {
      const { source, target, message } = datum.packet;
      if (isStatus(message)) {
        sawStatus = true;
        this.#router.onStatus(source, message, this.#nowMs());
      } else kept.push({ packet: { source: this.#router.sourceOf(source), target, message }, bytes: datum.bytes });
    }
    if (sawStatus) this.flush();
    for (const datum of kept) this.inbox.push(datum);
    if (kept.length > 0) this.#deliver();
  };

  #arm(): void {
    if (this.#timer !== undefined || this.#isClosed) return;
    const { wakeAtMs } = this.#router;
    if (wakeAtMs < Infinity) this.#timer = setTimeout(this.#onTimer, Math.max(1, wakeAtMs - this.#nowMs())).unref();
  }

  readonly #onTimer = (): void => {
    this.#timer = undefined;
    this.#router.onTime(this.#nowMs());
    this.flush();
    this.#arm();
  };
}

/** What a socket has learned about the groups; `undefined` for a socket to a cluster without groups. */
export const groupContactsOf = <M>(transport: Transport<M>): Contacts | undefined =>
  transport instanceof GroupTransport ? transport.contacts : undefined;

/** Returns why `groups` is invalid, in one sentence, or `undefined` if it is valid. */
const groupsProblem = (groups: GroupMembers): string | undefined => {
  const entries = Object.entries(groups);
  if (entries.length === 0) return '"groups" is empty: list the members of at least one group';
  const [name] = entries.find(([group, members]) => !isGroupName(group) || members.length === 0) ?? [];
  return name === undefined
    ? undefined
    : `the group "${name}" is not valid: give its name as in the cluster configuration, and at least one member`;
};

/**
 * Like `openClientSocket`, for a cluster of replicated groups. A message to a group's address goes to its leader, and
 * replies come from that address. `codec` must include `groupSchema`. A `Left` is a one-sentence error.
 */
export const openGroupSocket = async <M>(
  system: string,
  codec: Codec<M | GroupMessage>,
  options: GroupSocketOptions,
  me?: EndPoint,
): Promise<E.Either<string, Transport<M>>> => {
  const problem = groupsProblem(options.groups);
  if (problem !== undefined) return E.left(problem);
  const request = (nonce: number): Uint8Array => codec.encode({ tag: 'groupRequest', nonce });
  // The cast is safe: the only group message that clients receive is a status, which the transport consumes.
  const made = clientTransportOptions(system, codec as Codec<M>, options, me);
  if (E.isLeft(made)) return made;
  return openTransport(made.right, (...parts) => new GroupTransport(options, request, ...parts));
};
