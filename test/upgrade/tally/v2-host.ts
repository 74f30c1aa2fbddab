/** Host code for tally's version 2, so that the judge sees a host take the switchover's input. */
import {
  type ActionRecord,
  type Component,
  type EndPoint,
  type Host,
  type Packet,
  type StepIo,
  table,
  versionSource,
} from '../../../src/index.js';
import { type Constants, isLeader } from './shared.js';
import type { MessageV2, StateV2 } from './v2-protocol.js';

type Io = StepIo<MessageV2, ActionRecord>;

export class TallyHost implements Host<MessageV2, ActionRecord> {
  readonly me: EndPoint;
  readonly constants: Constants;
  readonly seqnos = new Map<EndPoint, number>();
  position = 0;
  sum = 0;
  switchedAt = 0;
  acked: number[];
  resendAtMs = 0;

  constructor(constants: Constants, me: EndPoint) {
    this.me = me;
    this.constants = constants;
    this.acked = constants.nodes.map(() => 0);
  }

  next(io: Io): void {
    const packets = io.receiveAll(16);
    const nowMs = io.clock();
    for (const [index, packet] of packets.entries()) io.record({ action: this.#take(io, packet), index });
    if (nowMs >= this.wakeAtMs()) this.#resend(io, nowMs);
    for (const name of scalars) io.touch(name);
  }

  wakeAtMs(): number {
    const someoneLags = this.acked.some((acked, i) => i > 0 && acked < this.position);
    return isLeader(this) && someoneLags ? this.resendAtMs : Infinity;
  }

  #take(io: Io, { source, message }: Packet<MessageV2>): string {
    const from = this.constants.nodes.indexOf(source);
    if (message.tag === 'add' && isLeader(this)) {
      if (this.seqnos.get(source) !== message.seqno) this.#apply();
      this.seqnos.set(source, message.seqno);
      io.touch('seqnos', source);
      io.send(source, { tag: 'added', seqno: message.seqno, total: this.sum });
      return 'add';
    }
    if (message.tag === 'upgrade' && source === versionSource && isLeader(this) && this.switchedAt === 0) {
      this.switchedAt = ++this.position;
      return 'upgrade';
    }
    if ((message.tag === 'append' || message.tag === 'appendSwitch') && from === 0) {
      const isNext = message.position === this.position + 1;
      if (isNext && message.tag === 'append') this.#apply();
      else if (isNext) this.switchedAt = ++this.position;
      io.send(source, { tag: 'ack', position: this.position });
      return 'append';
    }
    if (message.tag === 'ack' && from > 0) {
      this.acked[from] = message.position;
      return 'ack';
    }
    if (message.tag !== 'statusRequest') return 'ignore';
    io.send(source, { tag: 'status', nonce: message.nonce, position: this.position, total: this.sum });
    return 'status';
  }

  #apply(): void {
    this.position++;
    this.sum += this.switchedAt > 0 ? 10 : 1;
  }

  #resend(io: Io, nowMs: number): void {
    io.record({ action: 'resend' });
    this.resendAtMs = nowMs + this.constants.parameters.resendMs;
    for (const [i, node] of this.constants.nodes.entries()) {
      const position = (this.acked[i] ?? 0) + 1;
      if (i > 0 && position <= this.position)
        io.send(node, { tag: position === this.switchedAt ? 'appendSwitch' : 'append', position });
    }
  }
}

const scalars = ['position', 'sum', 'switchedAt', 'acked', 'resendAtMs'] as const;

export const createHost = (constants: Constants, me: EndPoint): TallyHost => new TallyHost(constants, me);

export const components: readonly Component<TallyHost, StateV2>[] = [
  ...(['me', 'constants', ...scalars] as const).map((name) => ({
    kind: 'whole' as const,
    name,
    host: (host: TallyHost) => host[name],
    protocol: (state: StateV2) => state[name],
  })),
  table(
    'seqnos',
    (host) => host.seqnos,
    (state) => state.seqnos,
  ),
];

export const restore = (host: TallyHost, { position, sum, switchedAt, acked, resendAtMs, seqnos }: StateV2): void => {
  Object.assign(host, { position, sum, switchedAt, acked: [...acked], resendAtMs });
  for (const [client, seqno] of seqnos) host.seqnos.set(client, seqno);
};

export const activeVersion = ({ switchedAt }: TallyHost): number => (switchedAt > 0 ? 2 : 1);
