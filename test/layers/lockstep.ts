/** A cluster of judged hosts in which every packet takes exactly one millisecond, so that tests can count delays. */
import {
  type ActionTypes,
  bootSource,
  type ClusterDescription,
  E,
  type EndPoint,
  type HostOf,
  type Packet,
  PhasedStepIo,
  type SystemDefinition,
} from '../../src/index.js';
import type { Datum } from '../../src/network/inbox.js';
import { HostJudge } from '../../src/refinement/host/host-judge.js';

interface Member<T extends ActionTypes> {
  readonly host: HostOf<T>;
  readonly judge: HostJudge<T>;
  readonly inbox: Datum<T['message']>[];
  readonly io: PhasedStepIo<T['message'], T['action']>;
  /** The node stops for good once it has sent this many more packets. */
  packetsLeft: number;
}

const rightOf = <A>(either: E.Either<unknown, A>): A => {
  if (E.isLeft(either)) throw new Error(JSON.stringify(either.left));
  return either.right;
};

export class Lockstep<T extends ActionTypes> {
  nowMs = 0;
  /** What was sent to addresses that run no host. */
  readonly replies: Packet<T['message']>[] = [];
  readonly #definition: SystemDefinition<T>;
  readonly #members = new Map<EndPoint, Member<T>>();
  #steps = 0;

  constructor(definition: SystemDefinition<T>, cluster: ClusterDescription, libraries: readonly EndPoint[] = []) {
    this.#definition = definition;
    const { refinement } = definition;
    const constants = rightOf(definition.constants(cluster));
    for (const [seed, me] of [...cluster.nodes.map(({ address }) => address), ...libraries].entries()) {
      const inbox: Datum<T['message']>[] = [];
      const io = new PhasedStepIo<T['message'], T['action']>({
        me,
        inbox: { shift: () => inbox.shift(), putBack: (datum) => void inbox.unshift(datum) },
        codec: refinement.codec,
        nowMs: () => this.nowMs,
        ghost: true,
      });
      const [host, judge] = [definition.createHost(constants, me), new HostJudge(refinement, constants, me)];
      this.#members.set(me, { host, judge, inbox, io, packetsLeft: Infinity });
      const boot = refinement.protocol.boot?.(seed + 1);
      if (boot !== undefined) this.deliver({ source: bootSource, target: me, message: boot });
    }
  }

  stateOf(node: EndPoint): T['state'] {
    return this.#members.get(node)?.judge.state;
  }

  isAlive(node: EndPoint): boolean {
    return (this.#members.get(node)?.packetsLeft ?? -1) >= 0;
  }

  /** `node` stops when it tries to send one packet more than `packets`. */
  killAfter(node: EndPoint, packets: number): void {
    (this.#members.get(node) as Member<T>).packetsLeft = packets;
  }

  /** The target consumes the packet in the next round. */
  deliver(packet: Packet<T['message']>): void {
    const member = this.#members.get(packet.target);
    if (member === undefined) this.replies.push(packet);
    else member.inbox.push({ packet, bytes: this.#definition.refinement.codec.encode(packet.message) });
  }

  /** Runs rounds until `isDone`. Returns the packet delays between the first round and the last. */
  delaysUntil(isDone: () => boolean, roundsMax = 10_000): number {
    for (let delays = 0; delays < roundsMax; delays++) {
      this.#round();
      if (isDone()) return delays;
    }
    throw new Error(`not done after ${roundsMax} rounds`);
  }

  #round(): void {
    const sent: Packet<T['message']>[] = [];
    for (const [source, member] of this.#members) {
      const { host, judge, inbox, io } = member;
      while (member.packetsLeft >= 0 && (inbox.length > 0 || host.wakeAtMs() <= this.nowMs)) {
        host.next(io.begin(++this.#steps));
        const record = io.finish();
        rightOf(judge.judge(record, host));
        for (const event of record.events) {
          if (event.tag !== 'send' || --member.packetsLeft < 0) continue;
          const message = rightOf(this.#definition.refinement.codec.decode(event.bytes));
          sent.push({ source, target: event.target, message });
        }
      }
    }
    for (const packet of sent) this.deliver(packet);
    this.nowMs++;
  }
}
