/** A WormPaxos replica as a machine runs it: imperative, and written from README.md. */

import {
  type ActionRecord,
  add,
  bootSource,
  type EndPoint,
  equalBytes,
  type Host,
  Scheduler,
  type StepIo,
  successor,
} from '../../src/host/index.js';
import {
  bytesOfRequest,
  type Executor,
  fittingCount,
  hasRoom,
  keyOf,
  type Members,
  ownBytes,
  PositionQueue,
  processActions,
  ServiceHost,
  type Transfer,
} from '../../src/replication/host/index.js';
import {
  type AdmittedMessage,
  batchCodec,
  measuredSince,
  measuredVersion,
  measurementBytes,
  type Request,
  rollbackIn,
  type SeenBatch,
  stampOf,
  tickPeriodMs,
  type View,
  viewOf,
} from '../../src/replication/shared/index.js';
import { type Call, type Result, type Token, unsafeToken } from '../wormspace/public/shared.js';
import { ClockTable } from './host/clocks.js';
import { SegmentLoad } from './host/segment-load.js';
import { Transit } from './host/transit.js';
import {
  addressAt,
  type ClockMessage,
  type ClockReport,
  type Clocks,
  type Configuration,
  deadlinesVersion,
  exactTtlVersion,
  type Heartbeat,
  type OpenCall,
  type Parameters,
  type PaxosMessage,
  type Peer,
  paddingVersion,
  paddingWritesMax,
  retainedLogVersion,
  rotates,
  type Slot,
  segmentAt,
} from './shared.js';

type Io = StepIo<PaxosMessage, ActionRecord>;

const receiveMax = 256;

/** The host of one replica. Others may read its fields, and only `restore` changes them. */
export class PaxosHost implements Host<PaxosMessage, ActionRecord> {
  readonly members: Members;
  readonly executor: Executor;
  readonly transfer: Transfer;
  readonly control = {
    epoch: 0,
    peers: [] as Peer[],
    next: 0,
    clock: { stamp: 0, atMs: 0 } as { stamp: number; atMs: number; lastBatch?: SeenBatch },
    ...({} as { clocks?: Clocks }),
    nextCall: 0,
    prepared: -1,
    trimmed: -1,
    tokens: [] as { readonly segment: number; readonly token: Token }[],
    heartbeatAtMs: 0,
    tickAtMs: 0,
    ageAtMs: 0,
    executedAtHeartbeat: 0,
  };
  /** The position in the first heartbeat that this process received. It is not protocol state. */
  readyOpn: number | undefined;
  queue: PositionQueue<Request>;
  readonly queued = new Map<number | string, true>();
  readonly slots = new Map<number, Slot>();
  readonly calls = new Map<number, OpenCall>();
  readonly #service: ServiceHost<PaxosMessage, Parameters>;
  readonly #application: Configuration['app'];
  readonly #parameters: Parameters;
  readonly #me: number;
  readonly #clocks: ClockTable;
  readonly #transit: Transit;
  readonly #load: SegmentLoad;
  readonly #scheduler: Scheduler;
  readonly #received = processActions(false);
  #io = undefined as unknown as Io;
  #nowMs = 0;
  #isUnfinished = false;
  #isStopping = false;
  /** The index of the replica that should take over then, or -1 for any. */
  #successor = -1;

  constructor(configuration: Configuration, me: EndPoint) {
    const service = new ServiceHost<PaxosMessage, Parameters>(configuration, me);
    this.#service = service;
    this.members = service.members;
    this.executor = service.executor;
    this.transfer = service.transfer;
    this.#application = configuration.app;
    this.#parameters = configuration.parameters;
    this.#me = service.cluster.myIndex;
    this.control.peers = configuration.replicas.map(() => ({ executed: 0, heardAtMs: 0, suspected: false }));
    this.queue = new PositionQueue(service.cluster.sizes.queueUnusedMax, bytesOfRequest);
    this.#clocks = new ClockTable(this.control, configuration.replicas.length, this.#me, () => this.#keepsDeadlines);
    this.#transit = new Transit(this.#parameters.pipelineMax);
    this.#load = new SegmentLoad(this.#parameters);
    const inOrder = {
      decide: () => this.#decide(),
      execute: () => this.#execute(),
      catchUp: () => this.transfer.catchUp(),
      tellDigest: () => service.tellDigest(),
      prepare: () => this.#prepare(),
      write: () => this.#writeNext(),
      askClocks: () => this.#askClocks(),
      trim: () => this.#trim(),
      handOver: () => this.#handOver(),
      heartbeat: () => this.#heartbeat(),
    };
    const actions = Object.entries(inOrder).map(([name, run]) => ({ name, run }));
    this.#scheduler = new Scheduler(actions, service.cluster.sizes.roundsMax, () => undefined);
  }

  next(io: Io): void {
    const packets = io.receiveAll(receiveMax);
    this.#io = io;
    this.#nowMs = io.clock();
    this.#service.scope.begin(io, this.#nowMs);
    for (const [index, { source, message }] of packets.entries()) {
      if (message.tag === 'boot' && source === bootSource) this.#boot(index);
      else {
        const witness = this.transfer.scaleFor(source, message);
        io.record(witness === undefined ? this.#received(index) : { ...this.#received(index), witness });
        this.#process(source, message, witness);
      }
    }
    this.#isUnfinished = !this.#scheduler.run() || this.#service.scope.hasExecutedEnough;
    io.touch('control');
  }

  wakeAtMs(): number {
    return this.#isUnfinished || this.#isStopping ? 0 : this.control.heartbeatAtMs;
  }

  /** The replica is about to stop. Returns whether it is the coordinator, and so passes that on in its next step. */
  handOver(successors?: readonly EndPoint[]): boolean {
    this.#successor = this.#service.cluster.replicas.findIndex((replica) => successors?.includes(replica));
    this.#isStopping = this.#coordinates && this.control.peers.length > 1;
    return this.#isStopping;
  }

  get coordinator(): number {
    return this.control.epoch % this.control.peers.length;
  }

  /** The most that a replica which is not suspected has executed. */
  get frontier(): number {
    let frontier = this.executor.opsComplete;
    for (const peer of this.control.peers) if (!peer.suspected && peer.executed > frontier) frontier = peer.executed;
    return frontier;
  }

  get #coordinates(): boolean {
    return this.coordinator === this.#me;
  }

  get #keepsDeadlines(): boolean {
    return this.members.version >= deadlinesVersion;
  }

  get #hasExactTtls(): boolean {
    return this.members.version >= exactTtlVersion;
  }

  get #awaitsTime(): boolean {
    const { expiry, takesTime = false } = this.#application;
    return expiry?.isPending(this.executor.app) ?? takesTime;
  }

  get #writesInOrder(): boolean {
    return this.#hasExactTtls && this.#awaitsTime;
  }

  get #takesTurns(): boolean {
    // The claims of several evaluators would compete.
    const logsEffects = this.#application.effects?.areLogged(this.executor.app) === true;
    return rotates(this.#parameters) && !this.#writesInOrder && !logsEffects;
  }

  get #serves(): boolean {
    return this.#takesTurns || this.#coordinates;
  }

  get #view(): View {
    return viewOf(this.members.current.configuration, this.control.epoch, this.#serves ? this.#me : this.coordinator);
  }

  /** The log's time. The clock runs slightly slow, so that replicas do not push each other's clocks ahead. */
  get #time(): number {
    const elapsedMs = this.#nowMs - this.control.clock.atMs;
    return add(this.control.clock.stamp, elapsedMs - Math.floor(elapsedMs / 2048));
  }

  get #positions(): number[] {
    return this.control.peers.map((peer, i) => (i === this.#me ? this.executor.opsComplete : peer.executed));
  }

  #boot(index: number): void {
    this.#io.record({ action: 'boot', index });
    const peers = this.control.peers.map(({ executed }) => ({ executed, heardAtMs: this.#nowMs, suspected: false }));
    Object.assign(this.control, { peers, prepared: -1, trimmed: -1, tokens: [], heartbeatAtMs: 0 });
    for (const [opn, { status, batch }] of this.slots)
      if (status === 'writing') this.#setSlot(opn, { status: 'waiting', batch });
    for (const id of this.calls.keys()) this.#io.touch('calls', id);
    this.calls.clear();
  }

  #process(source: EndPoint, m: PaxosMessage, scale?: number): void {
    const { cluster } = this.#service;
    if (m.tag === 'request' || m.tag === 'open' || m.tag === 'close' || m.tag === 'upgrade') this.#admit(source, m);
    else if (m.tag === 'change' && m.add === null && m.remove === null) this.#admit(source, m);
    else if (m.tag === 'read')
      this.#io.send(source, { tag: 'answer', reader: m.reader, number: m.number, value: null });
    else if (m.tag === 'statusRequest') {
      const truncationPoint = (this.control.trimmed + 1) * this.#parameters.segmentBatches;
      this.#service.sendStatus(source, m.nonce, { view: this.#view, leading: this.#serves, truncationPoint });
    } else if (source === cluster.me) {
      if (m.tag === 'registerReturn') this.#onReturn(m.id, m.result);
    } else if (cluster.indexOf.has(source)) this.#processOfPeer(source, m, scale);
  }

  #processOfPeer(source: EndPoint, m: PaxosMessage, scale?: number): void {
    if (m.tag === 'written') this.#transit.onWritten(m.batch);
    if (m.tag === 'written' || m.tag === 'catchUpSupply' || m.tag === 'statePiece') this.#measureAnew();
    if (m.tag === 'heartbeat') this.#onHeartbeat(source, m);
    else if (m.tag === 'clockRequest' || m.tag === 'clockReply') this.#onClock(source, m);
    else if (m.tag === 'written') this.#learn(m.opn, 'told', m.batch);
    else if (m.tag === 'stateDigest') this.executor.comparison.told(source, m);
    else if (
      m.tag === 'catchUpRequest' ||
      m.tag === 'catchUpSupply' ||
      m.tag === 'stateRequest' ||
      m.tag === 'statePiece'
    ) {
      if (!this.#service.onTransfer(source, m, scale)) return;
      for (const opn of this.slots.keys()) if (opn < this.executor.opsComplete) this.#setSlot(opn, undefined);
    }
  }

  #admit(source: EndPoint, message: AdmittedMessage): void {
    const request = this.#service.admit(source, message);
    if (request === undefined) return;
    if (this.#serves) this.#enqueue(request);
    else if ('client' in request) this.#io.send(source, { tag: 'redirect', view: this.#view });
  }

  #enqueue(request: Request): void {
    const key = keyOf(request, this.#parameters.sessionWindow);
    if (
      this.queued.has(key) ||
      !hasRoom(this.#parameters, this.queue.length, this.queue.bytes, bytesOfRequest(request))
    )
      return;
    this.queued.set(key, true);
    this.#io.touch('queued', key);
    this.#io.touch('queue', this.queue.push(request));
  }

  #dequeue(count: number): Request[] {
    const { first } = this.queue;
    const requests = this.queue.take(count);
    for (const [i, request] of requests.entries()) {
      const key = keyOf(request, this.#parameters.sessionWindow);
      this.queued.delete(key);
      this.#io.touch('queued', key);
      this.#io.touch('queue', first + i);
    }
    return requests;
  }

  #setSlot(opn: number, slot: Slot | undefined): void {
    if (slot === undefined) this.slots.delete(opn);
    else this.slots.set(opn, slot);
    this.#io.touch('slots', opn);
  }

  #call(at: number, call: Call & Pick<OpenCall, 'op'>): void {
    const id = this.control.nextCall;
    this.control.nextCall = successor(id);
    this.calls.set(id, { op: call.op, at });
    this.#io.touch('calls', id);
    this.#io.send(this.#io.me, { tag: 'registerCall', id, call });
  }

  #allocate(segment: number): void {
    this.#call(segment, { op: 'alloc', segment, owner: Uint8Array.of(this.#me) });
  }

  #write(opn: number, batch: Uint8Array, token: Token | null): void {
    this.#setSlot(opn, { status: 'writing', batch });
    this.#call(opn, { op: 'write', address: addressAt(opn, this.#parameters), value: batch, token });
  }

  #onReturn(id: number, result: Result): void {
    const call = this.calls.get(id);
    if (call === undefined) return;
    this.calls.delete(id);
    this.#io.touch('calls', id);
    const { op, at } = call;
    if (op === 'write') this.#onWriteReturn(at, result);
    else if (this.#takesTurns || !this.#coordinates) return;
    else if (op === 'alloc' && result.is === 'written') this.#call(at, { op: 'captureSegment', segment: at });
    else if (result.is === 'captured')
      this.control.tokens = this.control.tokens
        .filter(({ segment }) => segment !== at)
        .slice(-2)
        .concat({ segment: at, token: result.token });
  }

  #onWriteReturn(opn: number, result: Result): void {
    const slot = this.slots.get(opn);
    if (slot?.status !== 'writing') return;
    if (result.is === 'written') {
      const batch = result.value;
      if (!equalBytes(batch, slot.batch)) this.#measureAnew();
      else if (opn === this.control.clocks?.covered) this.#clocks.update({ covered: opn + 1 });
      this.#learn(opn, 'written', batch);
      this.#service.scope.sendToOthers({ tag: 'written', opn, batch });
      return;
    }
    const segment = segmentAt(opn, this.#parameters);
    this.control.tokens = this.control.tokens.filter((held) => held.segment !== segment);
    if (result.is === 'unknown') this.#write(opn, slot.batch, null);
    else this.#setSlot(opn, { status: 'waiting', batch: slot.batch });
    if (result.is === 'refused') this.#allocate(segment);
  }

  #learn(opn: number, status: 'written' | 'told', batch: Uint8Array): void {
    const { opsComplete } = this.executor;
    if (opn < opsComplete || opn >= opsComplete + this.#parameters.logLengthMax) return;
    if (this.slots.get(opn)?.status === 'written') return;
    this.#setSlot(opn, { status, batch: ownBytes(batch, this.#service.cluster.sizes) });
    const stamp = stampOf(batch);
    const { next, clock } = this.control;
    const follows = this.#hasExactTtls || !rotates(this.#parameters);
    if (follows && opn >= next - 1 && stamp !== clock.lastBatch?.stamp) this.#measureFrom(stamp);
    this.#observe(opn + 1, stamp);
  }

  get #measuresTime(): boolean {
    return this.members.version >= measuredVersion;
  }

  #measureFrom(stamp: number): void {
    if (this.#measuresTime) this.control.clock = { ...this.control.clock, lastBatch: { stamp, atMs: this.#nowMs } };
  }

  #measureAnew(): void {
    const { lastBatch } = this.control.clock;
    if (lastBatch !== undefined && this.#hasExactTtls) this.#measureFrom(lastBatch.stamp);
  }

  /** The first position whose batch this replica does not know. */
  get #firstUnknown(): number {
    let opn = this.executor.opsComplete;
    while (['written', 'told'].includes(this.slots.get(opn)?.status ?? '')) opn++;
    return opn;
  }

  #newBatch(opn: number, count: number): Uint8Array {
    const stamp = this.#time;
    const isExact = this.#hasExactTtls;
    const since = isExact && this.#firstUnknown < opn ? undefined : this.control.clock.lastBatch;
    const isConcurrent = !isExact && rotates(this.#parameters);
    const measured = this.#measuresTime ? measuredSince(since, this.#nowMs, isConcurrent) : undefined;
    this.#measureFrom(stamp);
    return batchCodec.encode({ stamp, measured, requests: this.#dequeue(count) });
  }

  #observe(next: number, stamp: number): void {
    if (next > this.control.next) this.control.next = next;
    if (stamp > this.#time) this.control.clock = { ...this.control.clock, stamp, atMs: this.#nowMs };
  }

  #onHeartbeat(source: EndPoint, { epoch, executed, next, time }: Heartbeat): void {
    const { peers } = this.control;
    const sender = this.#service.cluster.indexOf.get(source) as number;
    peers[sender] = {
      executed: Math.max(executed, (peers[sender] as Peer).executed),
      heardAtMs: this.#nowMs,
      suspected: false,
    };
    this.#observe(next, time);
    this.#clocks.report(sender, time, 0, 0);
    this.transfer.reported(source, executed);
    this.readyOpn ??= executed;
    this.#enterEpoch(epoch);
  }

  #onClock(source: EndPoint, { tag, time, queued, position, sentMs }: ClockMessage): void {
    const clocks = this.#clocks;
    const sender = this.#service.cluster.indexOf.get(source) as number;
    this.#observe(0, time);
    if (tag === 'clockRequest') {
      clocks.report(sender, time, 0, 0);
      this.#io.send(source, { tag: 'clockReply', time: this.#time, queued, position, sentMs });
      return;
    }
    const { covered, reports } = clocks.state;
    const adopts =
      position > covered && position > (reports[sender] as ClockReport).position && position >= this.control.next;
    clocks.report(sender, time, queued, adopts ? position : 0);
    if (!adopts) return;
    if (sentMs < this.#nowMs) this.#observe(0, add(time, this.#nowMs - sentMs));
    clocks.update({ covered: Math.max(covered, clocks.confirmed('position')) });
  }

  #askClocks(): boolean {
    if (!this.#serves) return false;
    const clocks = this.#clocks;
    const { askedQueued, askedTime } = clocks.state;
    const cleared = this.queue.length === 0 ? Infinity : clocks.confirmed('queued');
    const slot = this.slots.get(this.executor.opsComplete);
    const stamp = slot === undefined ? 0 : stampOf(slot.batch);
    const requestsWait = cleared >= askedQueued && cleared < this.queue.next;
    if (!requestsWait && (stamp <= askedTime || stamp <= clocks.confirmed('time'))) return false;
    this.#io.record({ action: 'askClocks' });
    this.#sendClockRequest();
    return true;
  }

  #sendClockRequest(): void {
    this.#observe(0, this.executor.time);
    const [time, queued] = [this.#time, this.queue.next];
    const position = rotates(this.#parameters) ? 0 : this.executor.opsComplete;
    this.#clocks.update({ askedQueued: queued, askedTime: time });
    this.#service.scope.sendToOthers({ tag: 'clockRequest', time, queued, position, sentMs: this.#nowMs });
  }

  /** How many queued requests may be written to `opn`. */
  #cleared(opn: number): number {
    const { first, length } = this.queue;
    if (length === 0 || opn === this.#clocks.state.covered) return length;
    return Math.max(0, Math.min(length, this.#clocks.confirmed('queued') - first));
  }

  #enterEpoch(epoch: number): void {
    if (epoch <= this.control.epoch) return;
    Object.assign(this.control, { epoch, prepared: -1, tokens: [], heartbeatAtMs: 0 });
    if (!this.#serves) this.#dequeue(this.queue.length);
  }

  #firstUnsuspected(from: number): number {
    const { peers } = this.control;
    let number = from;
    while ((peers[number % peers.length] as Peer).suspected) number++;
    return number;
  }

  #decide(): boolean {
    const { executor } = this;
    if (executor.decided !== undefined || this.#service.scope.hasExecutedEnough) return false;
    const slot = this.slots.get(executor.opsComplete);
    const isKnown = slot?.status === 'written' || slot?.status === 'told';
    if (isKnown && stampOf(slot.batch) > this.#clocks.confirmed('time')) return false;
    const batch = isKnown ? slot.batch : this.transfer.supplied.get(executor.opsComplete);
    if (batch !== undefined)
      executor.decide(slot?.status === 'written' ? { seqno: 0, proposer: this.#me } : null, batch);
    return batch !== undefined;
  }

  #execute(): boolean {
    const { executor } = this;
    if (executor.decided === undefined) return false;
    this.#load.executed(executor.opsComplete, executor.decided.batch);
    executor.execute(Math.min(...this.#positions));
    this.#setSlot(executor.opsComplete - 1, undefined);
    this.transfer.executed(executor.opsComplete);
    return true;
  }

  #prepare(): boolean {
    const { control } = this;
    const current = segmentAt(Math.max(control.next, this.executor.opsComplete), this.#parameters);
    if (!this.#coordinates || control.prepared > current || control.next + this.queue.length === 0) return false;
    this.#io.record({ action: 'prepare' });
    control.prepared = Math.max(current, control.prepared + 1);
    this.#allocate(control.prepared);
    return true;
  }

  /** The unused position that a rollback at the head of the queue names. It is written there even out of turn. */
  get #claimedPosition(): number | undefined {
    const first = this.queue.at(this.queue.first);
    const opn = first && rollbackIn(first)?.opn;
    return opn !== undefined && opn >= this.control.next ? opn : undefined;
  }

  #writeNext(): boolean {
    const p = this.#parameters;
    const { next, peers, tokens } = this.control;
    let open = 0;
    for (const { status } of this.slots.values()) if (status === 'writing' || status === 'waiting') open++;
    if (!this.#serves) return false;
    const takesTurns = this.#takesTurns;
    const claimed = this.#claimedPosition;
    let opn = this.frontier;
    while (
      this.slots.has(opn) ||
      (takesTurns && opn !== claimed && this.#firstUnsuspected(opn) % peers.length !== this.#me)
    )
      opn++;
    if (opn >= this.executor.opsComplete + p.logLengthMax) return false;
    const isMyTurn = takesTurns && opn % peers.length === this.#me;
    const token = isMyTurn ? unsafeToken : (tokens.find(({ segment }) => segment === segmentAt(opn, p))?.token ?? null);
    // A rollback takes effect only at its own position.
    if (this.members.version >= paddingVersion && opn !== claimed && this.#load.isFull(opn, this.slots)) {
      const losesTime = this.#writesInOrder && this.control.clock.lastBatch?.atMs !== this.#nowMs;
      return open < (losesTime ? 1 : paddingWritesMax) && this.#pad(opn, token);
    }
    if (open >= (this.#writesInOrder ? 1 : p.pipelineMax)) return false;
    const reservedBytes = this.#measuresTime ? measurementBytes : 0;
    const fitting =
      isMyTurn || opn === claimed || (!takesTurns && opn >= next) ? fittingCount(this.queue, p, reservedBytes) : 0;
    const cleared = this.#cleared(opn);
    const count = Math.min(fitting, cleared);
    if (opn >= next && cleared === 0) return false;
    this.#io.record({ action: 'write', witness: count });
    this.#write(opn, this.#newBatch(opn, count), token);
    if (this.#keepsDeadlines) this.#sendClockRequest();
    if (opn < next) return true;
    this.control.next = opn + 1;
    if (takesTurns) this.#announce();
    return true;
  }

  #pad(opn: number, token: Token | null): true {
    this.#io.record({ action: 'write', witness: 'padding' });
    this.#write(opn, this.#newBatch(opn, 0), token);
    this.#observe(opn + 1, 0);
    return true;
  }

  #trim(): boolean {
    if (!this.#coordinates) return false;
    const stored = this.#positions.sort((a, b) => b - a)[this.#service.cluster.quorum - 1] as number;
    const segment = segmentAt(stored, this.#parameters) - 1;
    if (segment <= this.control.trimmed) return false;
    this.#io.record({ action: 'trim' });
    this.control.trimmed = segment;
    this.#call(segment, { op: 'trim', segment });
    return true;
  }

  #handOver(): boolean {
    const isWanted = this.#isStopping && this.#coordinates;
    this.#isStopping = false;
    if (!isWanted) return false;
    const { length } = this.control.peers;
    const turns = this.#successor < 0 ? 1 : (this.#successor - this.coordinator + length) % length;
    const epoch = this.#firstUnsuspected(this.control.epoch + turns);
    this.#io.record({ action: 'handOver', witness: epoch });
    this.#enterEpoch(epoch);
    return true;
  }

  #heartbeat(): boolean {
    const { control } = this;
    const nowMs = this.#nowMs;
    if (nowMs < control.heartbeatAtMs) return false;
    const waits = this.#transit.holds(this.#isReceiving, nowMs);
    const excuses = this.#service.cluster.others.some((peer) => this.#io.links?.isBusy?.(peer) === true);
    if (excuses) this.#io.record({ action: 'heartbeat', witness: 'busy' });
    else this.#io.record(waits ? { action: 'heartbeat', witness: true } : { action: 'heartbeat' });
    const { suspectMs, heartbeatPeriodMs } = this.#parameters;
    control.peers = control.peers.map((peer, i) => ({
      ...peer,
      suspected: excuses ? peer.suspected : i !== this.#me && nowMs - peer.heardAtMs > suspectMs,
    }));
    this.#enterEpoch(this.#firstUnsuspected(control.epoch));
    if (!this.#serves && this.queue.length > 0) this.#dequeue(this.queue.length);
    this.#tick();
    if (nowMs >= control.ageAtMs) {
      control.ageAtMs = add(nowMs, suspectMs);
      this.transfer.endEpoch();
    }
    control.heartbeatAtMs = add(nowMs, heartbeatPeriodMs);
    this.#clocks.update({ askedQueued: 0 });
    this.executor.comparison.heartbeat();
    this.#announce();
    if (!waits && !excuses) this.#catchUp();
    for (const [opn, { status, batch }] of [...this.slots].sort(([a], [b]) => a - b))
      if (status === 'waiting') this.#write(opn, batch, null);
    return true;
  }

  /** Whether it has stalled, and bulk data is arriving. An unstreamed state lives only as long as requests come. */
  get #isReceiving(): boolean {
    const { inbound } = this.transfer;
    const isArrivingFrom = (peer: EndPoint): boolean => this.#io.links?.isArrivingFrom(peer) === true;
    if (this.control.executedAtHeartbeat !== this.executor.opsComplete) return false;
    if (inbound !== undefined)
      return inbound.offset !== undefined && !inbound.fresh && isArrivingFrom(inbound.supplier);
    return this.#service.cluster.others.some(isArrivingFrom);
  }

  #announce(): void {
    const { epoch, next } = this.control;
    this.#service.scope.sendToOthers({
      tag: 'heartbeat',
      epoch,
      executed: this.executor.opsComplete,
      next,
      time: this.#time,
    });
  }

  #tick(): void {
    const { app, applicationTime, opsComplete } = this.executor;
    const { expiry } = this.#application;
    if (!this.#coordinates || this.members.version < 2 || !this.#awaitsTime) return;
    if (this.#nowMs < this.control.tickAtMs && expiry?.hasBacklog(app, applicationTime) !== true) return;
    this.control.tickAtMs = add(this.#nowMs, tickPeriodMs);
    this.#enqueue({ tag: 'tick', opn: opsComplete });
  }

  #catchUp(): void {
    const { control, frontier } = this;
    const { opsComplete } = this.executor;
    if (control.executedAtHeartbeat !== opsComplete) control.executedAtHeartbeat = opsComplete;
    else if (this.transfer.inbound !== undefined) this.transfer.retry();
    else if (frontier > opsComplete) {
      const ahead = control.peers.findIndex((peer) => !peer.suspected && peer.executed === frontier);
      const { replicas } = this.#service.cluster;
      const source =
        this.members.version < retainedLogVersion ? -1 : replicas.indexOf(this.transfer.source as EndPoint);
      const { suspected = true, executed = 0 } = control.peers[source] ?? {};
      this.transfer.ask(replicas[suspected || executed <= opsComplete ? ahead : source] as EndPoint);
    }
  }
}
