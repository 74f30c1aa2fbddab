/**
 * Maps each step of an IronKV host to the actions of Handover.tla. The module's keys are those that the run stores or
 * uses as bounds, and every other key moves together with one of them. Hosts and keys are numbered, so that many runs
 * share one compiled module.
 */
import { createHash } from 'node:crypto';
import type { Transition } from '../../../src/refinement/host/transition.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { type LinkedRun, type ModuleRun, provedModule } from '../../../src/tla/index.js';
import { type HostState, isAbove, ownerOf, type Peer, placeOf } from '../protocol/protocol.js';
import type { KvTypes } from '../refinement/types.js';
import { textOfKey } from '../shared/commands.js';
import type { Delegate } from '../shared/delegate.js';
import type { Message } from '../shared/messages.js';

type Step = Transition<KvTypes>;

const absent = 'absent';

/** These steps move keys, and must not change a value. */
const streamSteps: readonly KvTypes['step']['tag'][] = ['delegate', 'deliver', 'ack', 'takeBack', 'settle'];

const digests = new WeakMap<Uint8Array, string>();

const nameOf = (value: Uint8Array | undefined): string => {
  if (value === undefined) return absent;
  const digest = digests.get(value) ?? createHash('sha256').update(value).digest('hex').slice(0, 16);
  digests.set(value, digest);
  return digest;
};

/** The keys of a run in ascending order. The last is repeated until their number is a power of two. */
const keysOf = (transitions: readonly Step[]): readonly string[] => {
  const keys = new Set(['']);
  for (const { before, after, sends } of transitions) {
    for (const key of after.table.diff(before.table)) keys.add(key);
    if (after.map !== before.map) for (const { lo } of after.map) keys.add(lo);
    for (const { message } of sends) {
      if (message.tag !== 'deliver' || message.body.tag !== 'delegate') continue;
      for (const bound of [message.body.lo, message.body.hi]) if (bound !== null) keys.add(textOfKey(bound));
    }
  }
  const sorted = [...keys].sort();
  return Array.from({ length: 2 ** Math.ceil(Math.log2(keys.size)) }, (_, i) => (sorted[i] ?? sorted.at(-1)) as string);
};

const hostsOf = ({ constants, hosts, transitions }: LinkedRun<KvTypes>): readonly EndPoint[] => {
  const rosters = new Set(transitions.map(({ after }) => after.roster));
  const listed = [...rosters].flatMap((roster) => roster.hosts.map(({ address }) => address));
  return [...new Set([...constants.hosts, ...hosts, ...listed])];
};

const hasTakenBack = (was: Peer | undefined, is: Peer): boolean =>
  is.pieces.some(({ seqno, takenBack }) => takenBack && was?.pieces.some((p) => p.seqno === seqno && !p.takenBack));

class HandoverLink {
  readonly #module: ModuleRun;
  readonly #hosts: readonly EndPoint[];
  readonly #keys: readonly string[];
  /**
   * The last seqno received on each stream, by `SENDER/RECIPIENT`. It is tracked here because a host drops its own
   * count once the sender has left, and then acknowledges any seqno.
   */
  readonly #received = new Map<string, number>();

  constructor(run: LinkedRun<KvTypes>) {
    this.#hosts = hostsOf(run);
    this.#keys = keysOf(run.transitions);
    const [hosts, keys] = [new Set(this.#hosts.keys()), new Set(this.#keys.keys())];
    this.#module = run.start({ Hosts: hosts, Keys: keys, Values: String, Root: 0, Absent: absent });
  }

  follow(transition: Step): void {
    const { host, before, step, after, sends } = transition;
    const me = this.#hosts.indexOf(host);
    if (after.table !== before.table && !streamSteps.includes(step.tag)) this.#write(me, transition);
    if (step.tag === 'deliver') this.#receive(this.#hosts.indexOf(step.packet.source), me, step.packet.message, sends);
    for (const index of after.peers.diff(before.peers)) this.#followStreams(me, index, transition);
    for (const { target, message } of sends) {
      if (message.tag !== 'deliver' || message.body.tag !== 'delegate') continue;
      const place = [me, this.#hosts.indexOf(target), message.seqno] as const;
      this.#module.expect('Piece', place, new Set(this.#piece(...place, message.body)));
    }
    const isSame = after.table === before.table && after.map === before.map && after.held === before.held;
    if (!isSame || after.index !== before.index || after.peers !== before.peers) this.#compareKeys(me, after);
  }

  #write(host: number, { before, after }: Step): void {
    const changed = new Set(after.table.diff(before.table));
    for (const [key, text] of this.#keys.entries()) {
      if (!changed.has(text)) continue;
      this.#module.take('Set', { host, key, val: nameOf(before.table.get(text)) }, nameOf(after.table.get(text)));
    }
  }

  /** A message counts as received once it is acknowledged. */
  #receive(from: number, me: number, { seqno, body }: Message<'deliver'>, sends: Step['sends']): void {
    const stream = `${from}/${me}`;
    for (const { message } of sends) {
      if (message.tag !== 'ack' && message.tag !== 'takeBack') continue;
      for (let next = (this.#received.get(stream) ?? 0) + 1; next <= message.seqno; next++) {
        this.#module.take(next === seqno && body.tag === 'settle' ? 'Claim' : 'Hold', from, me);
        this.#received.set(stream, next);
      }
    }
  }

  #followStreams(me: number, index: number, { before, after, sends }: Step): void {
    const [was, is] = [before.peers.get(index), after.peers.get(index)];
    if (is === undefined) return;
    const peer = this.#numberOf(after, index);
    if (hasTakenBack(was, is)) this.#module.take('TakeBack', me, peer);
    if (is.acked !== (was?.acked ?? 0)) this.#module.take('Ack', me, peer, is.acked);
    for (const { target, message } of sends) {
      if (message.tag !== 'deliver' || target !== this.#hosts[peer] || message.seqno <= (was?.sent ?? 0)) continue;
      const { body } = message;
      if (body.tag === 'settle') this.#module.take('Settle', me, peer);
      else this.#module.take('Delegate', me, peer, new Set(body.tag === 'delegate' ? this.#keysIn(body) : []));
    }
    this.#module.expect('Streams', [me, peer], { sent: is.sent, acked: is.acked, received: is.received });
  }

  #compareKeys(host: number, state: HostState): void {
    const owned = this.#keys.flatMap((text, key) =>
      ownerOf(state.map, text) === state.index ? [{ host, key, val: nameOf(state.table.get(text)) }] : [],
    );
    const held = [...state.held].flatMap(([place, body]) => {
      const { peer, seqno } = placeOf(place);
      return this.#piece(this.#numberOf(state, peer), host, seqno, body);
    });
    this.#module.expect('Owned', [host], new Set(owned));
    this.#module.expect('Held', [host], new Set(held));
  }

  #numberOf({ roster }: HostState, index: number): number {
    return this.#hosts.indexOf(roster.hosts[index]?.address as EndPoint);
  }

  #keysIn({ lo, hi }: Delegate): readonly number[] {
    const [from, to] = [textOfKey(lo), hi === null ? null : textOfKey(hi)];
    return this.#keys.flatMap((text, key) => (text >= from && isAbove(to, text) ? [key] : []));
  }

  #piece(src: number, dst: number, seq: number, body: Delegate): readonly object[] {
    const values = new Map(body.pairs.map(({ key, value }) => [textOfKey(key), value]));
    return this.#keysIn(body).map((key) => ({
      src,
      dst,
      seq,
      key,
      val: nameOf(values.get(this.#keys[key] as string)),
    }));
  }
}

/**
 * The TLA+ proofs. Safety: a key has at most one owner, and a move neither loses nor changes its value. Liveness: a
 * moving key arrives.
 */
export const proofs = [
  provedModule<KvTypes>(new URL('Handover.tla', import.meta.url), {
    invariant: 'Inv',
    safety: 'Safety',
    refines: 'Refinement',
    link: (run) => {
      const link = new HandoverLink(run);
      return (transition) => {
        link.follow(transition);
        // The module describes no replies, so a step that answers a client counts only if it also changed a key.
        return transition.sends.some(({ message }) => message.tag === 'reply') ? undefined : 'linked';
      };
    },
  }),
  provedModule<KvTypes>(new URL('LiveHandover.tla', import.meta.url), {
    spec: 'LiveSpec',
    invariant: 'LiveInv',
    liveness: 'Liveness',
  }),
];
