/** Members of one cluster in one process, on a clock and a network that the test moves by hand. */
import { expect } from 'vitest';
import { PhasedStepIo } from '../../src/host/step/phased-step-io.js';
import { Inbox } from '../../src/network/inbox.js';
import { type BootstrapAction, BootstrapHost } from '../../src/node/bootstrap/host.js';
import { type BootstrapMessage, bootstrapCodec, type Term } from '../../src/node/bootstrap/messages.js';
import { type BootstrapTypes, bootstrapRefinement } from '../../src/node/bootstrap/refinement.js';
import { HostJudge } from '../../src/refinement/host/host-judge.js';
import { holds } from '../../src/spec/check.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

/** A message on its way. */
export interface Sent {
  readonly source: EndPoint;
  readonly target: EndPoint;
  readonly message: BootstrapMessage;
}

/** What a test says of a member; the rest is the same for all. */
export interface Told {
  readonly terms?: readonly Term[];
  readonly oldest?: number;
  readonly newest?: number;
  readonly returns?: boolean;
  readonly forgotten?: boolean;
}

export const members = [1, 2, 3].map((n) => endPoint(`127.0.0.1:${7000 + n}`)) as [EndPoint, EndPoint, EndPoint];
export const stranger = endPoint('127.0.0.1:9000');
export const sameTerms: readonly Term[] = [{ name: 'application', value: 'counter' }];
export const askPeriodMs = 100;

const components = [
  ...['life', 'question', 'answered', 'asked', 'heard'],
  ...['found', 'birth', 'joined', 'begun', 'refused', 'different', 'nextAskMs'],
] as readonly (keyof BootstrapHost)[];

/** What the host received may not change under it, nor by it. */
const frozen = <T>(value: T): T => {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  Object.values(value).forEach(frozen);
  return Object.freeze(value);
};

/** Draws 1, 2, 3 and so on; each number once for all who share it. */
export const newDraw = (): (() => number) => {
  let last = 0;
  return () => ++last;
};

/** One member since its start without state. */
export class TestMember {
  readonly me: EndPoint;
  readonly host: BootstrapHost;
  readonly #inbox = new Inbox<BootstrapMessage>(1_000);
  readonly #io: PhasedStepIo<BootstrapMessage, BootstrapAction>;
  readonly #judge: HostJudge<BootstrapTypes>;
  #steps = 0;
  #nowMs = 0;

  constructor(me: EndPoint, draw: () => number, told: Told = {}, cluster: readonly EndPoint[] = members) {
    const first = { terms: sameTerms, oldest: 1, newest: 1, birth: null, returns: false, forgotten: false };
    const constants = { members: cluster, askPeriodMs, ...first, ...told };
    this.me = me;
    const mine = { ...constants, life: draw(), question: draw() };
    this.host = new BootstrapHost(mine, me, draw);
    this.#judge = new HostJudge(bootstrapRefinement, structuredClone(mine), me, 'full');
    expect(this.#judge.compareAll(this.host)).toEqual(holds);
    const nowMs = (): number => this.#nowMs;
    this.#io = new PhasedStepIo({ me, inbox: this.#inbox, codec: bootstrapCodec, nowMs, ghost: true });
  }

  deliver(source: EndPoint, message: BootstrapMessage): void {
    const bytes = bootstrapCodec.encode(message);
    this.#inbox.push({ packet: { source, target: this.me, message: frozen(decoded(bytes)) }, bytes });
  }

  /**
   * One host step at `nowMs`: what it did and sent. Fails where the judge refuses it, or a change or a packet is
   * missing in its record.
   */
  step(nowMs: number): { readonly actions: readonly BootstrapAction[]; readonly sends: readonly Sent[] } {
    this.#nowMs = nowMs;
    const packets = Math.min(this.#inbox.size, 64);
    const before = components.map((component) => structuredClone(this.host[component]));
    this.host.next(this.#io.begin(++this.#steps));
    const record = this.#io.finish();
    const { events, actions, touches } = record;
    const verdict = this.#judge.judge(record, this.host);
    if (E.isLeft(verdict)) throw new Error(JSON.stringify(verdict.left));
    const declared = new Set(touches.map(({ component }) => component));
    for (const [i, component] of components.entries()) {
      if (!declared.has(component)) expect(this.host[component], component).toEqual(before[i]);
    }
    expect(actions.flatMap((a) => (a.action === 'process' ? [a.index] : []))).toEqual([...Array(packets).keys()]);
    expect(events.filter(({ tag }) => tag === 'clock')).toHaveLength(1);
    const sends = events.flatMap((event): Sent[] =>
      event.tag === 'send' ? [{ source: this.me, target: event.target, message: decoded(event.bytes) }] : [],
    );
    return { actions, sends };
  }

  /** As `step`, for a single packet: what was sent. */
  take(source: EndPoint, message: BootstrapMessage, nowMs = 0): readonly Sent[] {
    this.deliver(source, message);
    return this.step(nowMs).sends;
  }
}

const decoded = (bytes: Uint8Array): BootstrapMessage => {
  const message = bootstrapCodec.decode(bytes);
  if (E.isLeft(message)) throw new Error(message.left);
  return message.right;
};

/**
 * Steps the members in turn at `nowMs`, and delivers all that they send to each other, until none has anything to do.
 * Returns what was sent, in order.
 */
export const run = (nodes: readonly TestMember[], nowMs = 0): readonly Sent[] => {
  const sent: Sent[] = [];
  for (let delivered = 0, rounds = 0; rounds < 100; rounds++) {
    if (delivered === sent.length && nodes.every(({ host }) => host.wakeAtMs() > nowMs)) return sent;
    for (const { source, target, message } of sent.slice(delivered)) {
      nodes.find(({ me }) => me === target)?.deliver(source, message);
    }
    delivered = sent.length;
    for (const node of nodes) sent.push(...node.step(nowMs).sends);
  }
  throw new Error('the members do not come to rest');
};
