/** WormLog's host code (README.md): a sequencer on nodes with that role, and the executor of requests elsewhere. */
import {
  type ActionRecord,
  bootSource,
  type EndPoint,
  equalBytes,
  type Host,
  libraryCaller,
  type Packet,
  type StepIo,
} from '../../src/host/index.js';
import { type Call, covers, handOver, type Result, type Token } from '../wormspace/public/shared.js';
import {
  addressAt,
  type Configuration,
  floorIn,
  junk,
  type Message,
  type Outcome,
  ownerValue,
  type Request,
  stored,
  type Task,
} from './shared.js';

type Io = StepIo<Message, ActionRecord>;
type Of<Tag extends Message['tag']> = Extract<Message, { readonly tag: Tag }>;

interface SequencerState {
  mode: 'standby' | 'claiming' | 'sealing' | 'serving';
  term: number;
  segment: number;
  next: number;
  end: number;
  tokens: readonly Token[];
  dueMs: number;
}

const receiveMax = 256;

export class LogHost implements Host<Message, ActionRecord> {
  nonce = 0;
  nextRequest = 0;
  nextCall = 0;
  readonly tasks = new Map<number, Task>();
  readonly calls = new Map<number, number>();
  sequencer: SequencerState | null;
  readonly #configuration: Configuration;
  readonly #parameters: Configuration['parameters'];
  readonly #sequencers: readonly EndPoint[];
  readonly #me: EndPoint;
  #io!: Io;
  #nowMs = 0;

  constructor(configuration: Configuration, me: EndPoint) {
    this.#configuration = configuration;
    this.#parameters = configuration.parameters;
    this.#sequencers = configuration.roles.sequencer;
    this.#me = me;
    this.sequencer = this.#sequencers.includes(me)
      ? { mode: 'standby', term: 0, segment: 0, next: 0, end: 0, tokens: [], dueMs: 0 }
      : null;
  }

  next(io: Io): void {
    this.#io = io;
    const packets = io.receiveAll(receiveMax);
    this.#nowMs = io.clock();
    for (const [index, packet] of packets.entries()) io.record({ action: this.#receive(packet) ?? 'ignore', index });
    for (const [key, task] of this.tasks) {
      if (task.dueMs === null || task.dueMs > this.#nowMs) continue;
      if (task.call === null) this.#ask(key, task.request, null);
      else this.#call(key, task.request, task.position, task.call);
      io.record({ action: 'retry', witness: key });
    }
    if (this.sequencer !== null) this.#sequence(this.sequencer);
  }

  wakeAtMs(): number {
    let wakeAtMs = this.sequencer?.dueMs ?? Infinity;
    for (const { dueMs } of this.tasks.values()) if (dueMs !== null && dueMs < wakeAtMs) wakeAtMs = dueMs;
    return wakeAtMs;
  }

  /** The name of the action that consumed the packet, if any. */
  #receive({ source, message }: Packet<Message>): string | undefined {
    const q = this.sequencer;
    switch (message.tag) {
      case 'boot':
        if (source !== bootSource) return undefined;
        if (q === null) this.nonce = message.seed;
        else if (q.term > 0 || q.segment > 0 || this.#sequencers[0] !== this.#me) this.#standBy(q, q.segment);
        return 'boot';
      case 'request':
        return source === libraryCaller && q === null ? this.#onRequest(message) : undefined;
      case 'grant':
        return this.#sequencers.includes(source) ? this.#onGrant(message) : undefined;
      case 'registerReturn':
        return this.#onReturn(message);
      case 'ask':
        return q?.mode === 'serving' && q.next < q.end ? this.#onAsk(q, source, message) : undefined;
      case 'heartbeat':
        if (q === null || !this.#sequencers.includes(source)) return undefined;
        if (message.segment < (q.mode === 'standby' ? q.segment : q.segment + 1)) return undefined;
        this.#standBy(q, message.segment);
        return 'follow';
      case 'statusRequest':
        this.#io.send(source, {
          tag: 'status',
          nonce: message.nonce,
          sequencer: q?.mode ?? 'none',
          next: q?.next ?? 0,
        });
        return 'status';
      default:
        return undefined;
    }
  }

  #onRequest({ id, request }: Of<'request'>): string | undefined {
    if (id < this.nextRequest) return undefined;
    this.nextRequest = id + 1;
    if (request.op === 'fill') this.#fill(id, request, request.position);
    else if (request.op === 'read') this.#read(id, request, request.position);
    else this.#ask(id, request, null);
    return 'request';
  }

  #onGrant({ nonce, id, position, token }: Of<'grant'>): string | undefined {
    const task = this.tasks.get(id);
    if (task === undefined || task.call !== null || task.request === null || nonce !== this.nonce) return undefined;
    const { request } = task;
    if (request.op === 'append') {
      const address = addressAt(this.#configuration, position);
      this.#call(id, request, position, { op: 'write', address, value: stored(request.value), token });
    } else if (request.op !== 'trim') this.#read(id, request, position);
    else if (request.position > position) this.#reply(id, { is: 'beyondTail' });
    else {
      const first = request.position - (request.position % this.#parameters.segmentLength);
      if (first === 0) this.#reply(id, { is: 'at', position: 0 });
      else this.#call(id, request, first, { op: 'trim', segment: first / this.#parameters.segmentLength - 1 });
    }
    return 'granted';
  }

  #onReturn({ id, result }: Of<'registerReturn'>): string | undefined {
    const key = this.calls.get(id);
    if (key === undefined) return undefined;
    this.calls.delete(id);
    this.#io.touch('calls', id);
    const task = this.tasks.get(key) as Task;
    if (this.sequencer === null) this.#onRequestResult(key, task, result);
    else this.#onSequencerResult(this.sequencer, key, task, result);
    return 'returned';
  }

  #onRequestResult(id: number, task: Task, result: Result): void {
    const { request, position } = task;
    const looksUp = request?.op === 'read' || request?.op === 'fill';
    if (result.is === 'written') {
      const { value } = result;
      if (looksUp) this.#reply(id, value.length > 0 ? { is: 'entry', value: value.subarray(1) } : { is: 'hole' });
      else if (value.length > 0) this.#reply(id, { is: 'at', position });
      else this.#ask(id, request, position);
    } else if (result.is === 'empty') this.#reply(id, looksUp ? result : { is: 'at', position });
    else if (result.is === 'trimmed') {
      if (request?.op === 'tail') this.#ask(id, request, position);
      else this.#reply(id, request?.op === 'trim' ? { is: 'at', position } : result);
    } else if (result.is === 'refused' && result.reason === 'tooLarge') this.#reply(id, { is: 'tooLarge' });
    else if (result.is === 'refused' && result.reason === 'unallocated' && looksUp)
      this.#reply(id, { is: 'beyondTail' });
    else this.#pause(id, task);
  }

  #onAsk(q: SequencerState, source: EndPoint, { nonce, id, writer, skip }: Of<'ask'>): string {
    if (skip === q.next) q.next++;
    if (q.next === q.end) return 'grant';
    const position = q.next;
    let token: Token | null = null;
    if (writer !== null) {
      q.next++;
      const address = addressAt(this.#configuration, position);
      const captured = q.tokens.find((one) => covers(one, address));
      if (captured !== undefined) token = handOver(captured, address, writer);
    }
    this.#io.send(source, { tag: 'grant', nonce, id, position, token });
    return 'grant';
  }

  #onSequencerResult(q: SequencerState, key: number, task: Task, result: Result): void {
    const { call, position: floor } = task;
    const { segmentLength } = this.#parameters;
    if (call?.op === 'captureSegment') {
      this.#setTask(key, undefined);
      if (result.is === 'captured') q.tokens = [...q.tokens.slice(-1), result.token];
      if (q.mode === 'serving') q.end = (call.segment + 1) * segmentLength;
      else Object.assign(q, { mode: 'sealing', next: floor * segmentLength, end: call.segment * segmentLength });
    } else if (result.is !== 'written' && result.is !== 'trimmed') this.#pause(key, task);
    else if (call?.op === 'alloc') {
      const { segment } = call;
      const owner = result.is === 'written' ? result.value : undefined;
      q.segment = segment;
      if (owner && equalBytes(owner, call.owner)) this.#call(key, null, floor, { op: 'captureSegment', segment });
      else if (q.mode === 'serving') this.#standBy(q, segment);
      else this.#claim(q, segment + 1, owner ? floorIn(owner) : segment + 1);
    } else this.#setTask(key, undefined);
  }

  /** The actions of a sequencer that need no packet. */
  #sequence(q: SequencerState): void {
    const { segmentLength, sealWindow, heartbeatMs } = this.#parameters;
    const io = this.#io;
    if (q.dueMs <= this.#nowMs) {
      q.dueMs = this.#nowMs + heartbeatMs;
      io.record({ action: q.mode === 'standby' ? 'takeOver' : 'beat' });
      if (q.mode === 'standby') {
        q.mode = 'claiming';
        q.term++;
        this.#claim(q, q.segment, 0);
      } else {
        const others = this.#sequencers.filter((other) => other !== this.#me);
        io.broadcast(others, { tag: 'heartbeat', segment: q.segment });
      }
    }
    for (; q.mode === 'sealing' && q.next < q.end && this.tasks.size < sealWindow; q.next++) {
      this.#fill(q.next + 1, null, q.next);
      io.record({ action: 'seal' });
    }
    if (q.mode === 'sealing' && this.tasks.size === 0) {
      q.mode = 'serving';
      q.end += segmentLength;
      io.record({ action: 'serve' });
    }
    if (q.mode === 'serving' && this.tasks.size === 0 && q.end - q.next <= segmentLength / 2) {
      this.#claim(q, q.end / segmentLength, Math.floor(q.next / segmentLength));
      io.record({ action: 'extend' });
    }
  }

  #standBy(q: SequencerState, segment: number): void {
    const dueMs = this.#nowMs + this.#parameters.takeoverMs * (this.#sequencers.indexOf(this.#me) + 1);
    Object.assign(q, { mode: 'standby', segment, next: 0, end: 0, tokens: [], dueMs });
    this.tasks.clear();
    this.calls.clear();
    this.#io.touch('tasks');
    this.#io.touch('calls');
  }

  #claim(q: SequencerState, segment: number, floor: number): void {
    this.#call(0, null, floor, { op: 'alloc', segment, owner: ownerValue(floor, q.term, this.#me) });
  }

  #read(key: number, request: Request, position: number): void {
    this.#call(key, request, position, { op: 'read', address: addressAt(this.#configuration, position) });
  }

  #fill(key: number, request: Request | null, position: number): void {
    const address = addressAt(this.#configuration, position);
    this.#call(key, request, position, { op: 'write', address, value: junk, token: null });
  }

  #call(key: number, request: Request | null, position: number, call: Call): void {
    const id = this.nextCall++;
    this.#setTask(key, { request, position, call, dueMs: null });
    this.calls.set(id, key);
    this.#io.touch('calls', id);
    this.#io.send(this.#me, { tag: 'registerCall', id, call });
  }

  #ask(id: number, request: Request | null, skip: number | null): void {
    this.#setTask(id, { request, position: 0, call: null, dueMs: this.#nowMs + this.#parameters.retryMs });
    const writer = request?.op === 'append' ? this.#me : null;
    this.#io.broadcast(this.#sequencers, { tag: 'ask', nonce: this.nonce, id, writer, skip });
  }

  #pause(key: number, { request, position, call }: Task): void {
    const dueMs = this.#nowMs + this.#parameters.retryMs;
    this.#setTask(key, { request, position, call: call?.op === 'write' ? { ...call, token: null } : call, dueMs });
  }

  #reply(id: number, outcome: Outcome): void {
    this.#setTask(id, undefined);
    this.#io.send(libraryCaller, { tag: 'reply', id, outcome });
  }

  #setTask(key: number, task: Task | undefined): void {
    if (task === undefined) this.tasks.delete(key);
    else this.tasks.set(key, task);
    this.#io.touch('tasks', key);
  }
}
