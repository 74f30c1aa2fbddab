/** Judged members of IronKV groups in one process and virtual time, without sockets, disks or cluster-wide checks. */
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import type { ClientProgram } from '../../src/checks/simulator/simulated-system.js';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { Inbox } from '../../src/network/inbox.js';
import { Random } from '../../src/platform/random.js';
import type { SystemDefinition } from '../../src/refinement/definition.js';
import { HostJudge } from '../../src/refinement/host/host-judge.js';
import type { HostTypes } from '../../src/refinement/system-types.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import type { Packet } from '../../src/spec/packet.js';
import { E } from '../../src/spec/prelude.js';
import { versionSource } from '../../src/spec/version-source.js';

/** Every node has this capacity: a step keeps it busy, and so does each message that it receives or sends. */
const busyMs = { step: 0.05, message: 0.02 };
const delayMs = 0.1;

/** Clients take no virtual time. */
export class VirtualCluster<T extends HostTypes> {
  readonly time = new VirtualTime();
  readonly #random = new Random(1);
  readonly #definition: SystemDefinition<T>;
  readonly #receivers = new Map<EndPoint, (packet: Packet<T['message']>, bytes: Uint8Array) => void>();

  constructor(definition: SystemDefinition<T>) {
    this.#definition = definition;
  }

  /** `boot` is the node's first input. */
  addNode(me: EndPoint, constants: T['constants'], boot: T['message']): void {
    const [{ time }, { refinement, createHost }] = [this, this.#definition];
    const [host, judge] = [createHost(constants, me), new HostJudge(refinement, constants, me)];
    const inbox = new Inbox<T['message']>(65_536);
    const parts = { me, inbox, codec: refinement.codec, ghost: true, nowMs: () => Math.floor(time.nowMs) };
    const io = new PhasedStepIo<T['message'], T['action']>(parts);
    let [steps, freeAtMs, dueAtMs] = [0, 0, Infinity];
    let cancel = (): void => undefined;
    const wakeBy = (wantedMs: number): void => {
      const atMs = Math.max(wantedMs, freeAtMs, time.nowMs);
      if (atMs >= dueAtMs) return;
      cancel();
      [dueAtMs, cancel] = [atMs, time.at(atMs, step)];
    };
    const step = (): void => {
      const waiting = inbox.size;
      host.next(io.begin(++steps));
      const record = io.finish();
      const verdict = judge.judge(record, host);
      if (E.isLeft(verdict)) throw new Error(`the judge refused a step: ${verdict.left.rule}`);
      const sends = record.events.filter((event) => event.tag === 'send');
      freeAtMs = time.nowMs + busyMs.step + busyMs.message * (waiting - inbox.size + sends.length);
      for (const { target, bytes } of sends) this.#send(me, target, bytes, freeAtMs);
      dueAtMs = Infinity;
      wakeBy(inbox.size > 0 ? 0 : host.wakeAtMs());
    };
    this.#receivers.set(me, (packet, bytes) => {
      inbox.push({ packet, bytes });
      wakeBy(0);
    });
    this.#send(versionSource, me, refinement.codec.encode(boot));
  }

  addClient(me: EndPoint, program: ClientProgram<T['message']>): void {
    this.#receivers.set(me, (packet) => program.receive(packet));
    program.start({
      me,
      random: this.#random.fork(),
      nowMs: () => Math.floor(this.time.nowMs),
      after: (ms, callback) => void this.time.after(ms, callback),
      send: (target, message) => {
        this.#send(me, target, this.#definition.refinement.codec.encode(message));
        return true;
      },
    });
  }

  /** Lets `node` switch to the current protocol version. */
  offerVersion(node: EndPoint): void {
    const { versions, refinement } = this.#definition;
    if (versions?.switchover)
      this.#send(versionSource, node, refinement.codec.encode(versions.switchover.message(versions.current)));
  }

  /** Throws if it takes more than a virtual minute. */
  runUntil(isDone: () => boolean): void {
    const untilMs = this.time.nowMs + 60_000;
    while (!isDone()) if (!this.time.runNext() || this.time.nowMs > untilMs) throw new Error('the cluster has stalled');
  }

  #send(source: EndPoint, target: EndPoint, bytes: Uint8Array, atMs = this.time.nowMs): void {
    const message = this.#definition.refinement.codec.decode(bytes);
    if (E.isLeft(message)) throw new Error(message.left);
    this.time.at(atMs + delayMs, () =>
      this.#receivers.get(target)?.({ source, target, message: message.right }, bytes),
    );
  }
}
