/**
 * `ironkeel bench judge`: measures the judge's cost per step on a leader, for several sizes of log, session table and
 * state. It runs in one process without sockets, and synthesizes a follower's votes and heartbeats.
 */

import type { ToolResult } from '../../../src/define/tools/answer.js';
import { table } from '../../../src/define/tools/table.js';
import { PhasedStepIo } from '../../../src/host/step/phased-step-io.js';
import type { StepRecord } from '../../../src/host/step/step-io.js';
import { Inbox } from '../../../src/network/inbox.js';
import { HostJudge } from '../../../src/refinement/host/host-judge.js';
import { applications } from '../../../src/replication/applications.js';
import type { AnyApplication } from '../../../src/replication/shared/application.js';
import { encodeCommand, type KvState } from '../../../src/replication/shared/applications/kv.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { natMax } from '../../../src/spec/nat.js';
import { E } from '../../../src/spec/prelude.js';
import { type ReplicaAction, ReplicaHost } from '../host/host.js';
import { ironrsmDefinition } from '../refinement/host.js';
import type { RsmTypes } from '../refinement/types.js';
import { type Configuration, defaultParameters } from '../shared/configuration.js';
import { type Ballot, digestOf, joined, type RsmMessage, rsmCodec } from '../shared/messages.js';

/** The size of the leader's state during a measurement. */
export interface JudgeSize {
  /** Operations of the log, above the truncation point. */
  readonly logLength: number;
  /** Live sessions, which make requests in turn. */
  readonly sessions: number;
  /** Bytes of the values that the application holds. */
  readonly stateBytes: number;
}

/** One measured size. */
export interface JudgeRow extends JudgeSize {
  readonly [name: string]: number;
  readonly steps: number;
  /** The judge's median time per step. */
  readonly microsPerStep: number;
  readonly microsPerRequest: number;
  /** The host's own step, median, for comparison. */
  readonly hostMicrosPerStep: number;
}

/** The number of requests in a measured step. */
const requestsPerStep = 32;

/** The size of the value that each request sets. */
export const valueBytes = 1000;

const warmUpSteps = 300;
const measuredSteps = 1500;

const replicas = [1, 2, 3].map((i) => endPoint(`10.0.0.${i}:7000`));
const [leader, follower] = replicas as [EndPoint, EndPoint, EndPoint];

/** Sessions are identified by ID, so they can all share one endpoint. */
const client = endPoint('10.0.1.1:9000');

const commandFor = (key: number): Uint8Array =>
  joined([
    encodeCommand({
      tag: 'set',
      key: Buffer.from(`key-${key}`),
      value: new Uint8Array(valueBytes).fill(key & 255),
      when: 'always',
    }),
  ]);

/** The clock advances by 1 ms per step. */
const heartbeatPeriodMs = 20;

/** A leader with a follower that votes immediately. The follower's checkpoints control the log's length. */
class JudgedLeader {
  readonly #host: ReplicaHost;
  readonly #judge: HostJudge<RsmTypes>;
  readonly #inbox = new Inbox<RsmMessage>(1 << 16);
  readonly #io: PhasedStepIo<RsmMessage, ReplicaAction>;
  readonly #sessions: { readonly id: number; readonly token: number; seqno: number }[] = [];
  #view: Ballot | undefined;
  #step = 0;
  hostMicros = 0;
  judgeMicros = 0;

  constructor({ logLength, sessions }: JudgeSize) {
    const parameters = {
      ...defaultParameters,
      ...{ logLengthMax: 2 * logLength, voteBytesMax: 2 ** 31, sessionsMax: sessions, heartbeatPeriodMs },
      ...{ viewTimeoutMs: 1e9, viewTimeoutMsMax: 1e9 },
    };
    const configuration: Configuration = { replicas, app: applications.kv as AnyApplication, parameters };
    this.#host = new ReplicaHost(configuration, leader);
    this.#judge = new HostJudge(ironrsmDefinition.refinement, configuration, leader);
    this.#io = new PhasedStepIo({
      me: leader,
      inbox: this.#inbox,
      codec: rsmCodec,
      nowMs: () => this.#step,
      ghost: true,
    });
  }

  /** How many sessions were opened. */
  get sessions(): number {
    return this.#sessions.length;
  }

  /** Operations in the log, as the host counts them. */
  get logLength(): number {
    return this.#host.executor.opsComplete - this.#host.acceptor.truncationPoint;
  }

  /** Live sessions, as the host counts them. */
  get liveSessions(): number {
    return this.#host.executor.sessions.live.size;
  }

  /** Bytes of the values that the host's application holds. */
  get stateBytes(): number {
    let bytes = 0;
    for (const value of (this.#host.executor.app as KvState).values.values()) bytes += value.length;
    return bytes;
  }

  /** Takes a step, answers its 1a's and 2a's as the follower, and records the sessions that it opened. */
  step(): void {
    const begun = performance.now();
    this.#host.next(this.#io.begin(++this.#step));
    const record = this.#io.finish();
    const stepped = performance.now();
    const verdict = this.#judge.judge(record, this.#host);
    const judged = performance.now();
    if (E.isLeft(verdict)) throw new Error(`the judge refused a step: ${verdict.left.rule}`);
    this.hostMicros = (stepped - begun) * 1000;
    this.judgeMicros = (judged - stepped) * 1000;
    this.#answer(record);
  }

  /** Asks for `count` sessions. */
  open(count: number): void {
    for (let i = 0; i < count; i++)
      this.#receive(client, { tag: 'open', token: this.#step * 4096 + i, ordered: false, opener: '' });
  }

  /** Submits `count` requests, from the sessions in turn. */
  ask(from: number, count: number, key: (i: number) => number): void {
    for (let i = 0; i < count; i++) {
      const session = this.#sessions[(from + i) % this.#sessions.length];
      if (session === undefined) throw new Error('no session was opened');
      const seqno = ++session.seqno;
      // Requests from two steps ago have been answered.
      const floor = Math.max(1, seqno - 3 * Math.ceil(requestsPerStep / this.#sessions.length));
      const { id, token } = session;
      const value = commandFor(key(i));
      this.#receive(client, { tag: 'request', session: id, token, seqno, floor, until: natMax, value });
    }
  }

  /** The follower reports a checkpoint `logLength` behind what the leader executed, so that the log holds that many. */
  report(logLength: number): void {
    const opsComplete = Math.max(0, this.#host.executor.opsComplete - logLength);
    if (this.#view === undefined) return;
    this.#receive(follower, { tag: 'heartbeat', view: this.#view, suspicious: false, opsComplete });
  }

  #answer(record: StepRecord<ReplicaAction>): void {
    for (const event of record.events) {
      if (event.tag !== 'send' || (event.target !== follower && event.target !== client)) continue;
      const message = rsmCodec.decode(event.bytes);
      if (E.isLeft(message)) continue;
      const m = message.right;
      if (m.tag === 'opened') this.#sessions.push({ id: m.session, token: m.token, seqno: 0 });
      if (event.target !== follower) continue;
      if (m.tag === '1a') {
        this.#view = m.ballot;
        this.#receive(follower, { ...m, tag: '1b', time: 0, truncationPoint: 0, votes: [] });
      }
      if (m.tag === '2a') {
        this.#receive(follower, { tag: '2b', ballot: m.ballot, opn: m.opn, digest: digestOf(m.batch) });
      }
    }
  }

  #receive(source: EndPoint, message: RsmMessage): void {
    this.#inbox.push({ packet: { source, target: leader, message }, bytes: rsmCodec.encode(message) });
  }
}

const median = (values: number[]): number => values.sort((a, b) => a - b)[values.length >> 1] ?? 0;

const round = (x: number): number => Math.round(x * 100) / 100;

/** Brings a leader to `size` through ordinary, judged steps. */
const filled = (size: JudgeSize, keys: number): JudgedLeader => {
  const node = new JudgedLeader(size);
  for (let i = 0; i < 5; i++) node.step();
  while (node.sessions < size.sessions) {
    node.open(Math.min(128, size.sessions - node.sessions));
    for (let i = 0; i < 3; i++) node.step();
  }
  for (let i = 0; i * requestsPerStep < keys + warmUpSteps * requestsPerStep; i++) {
    node.ask(i * requestsPerStep, requestsPerStep, (j) => (i * requestsPerStep + j) % keys);
    node.report(size.logLength);
    node.step();
  }
  // Use small batches, to vary the log's length rather than its bytes.
  for (let i = 0; node.logLength < size.logLength; i++) {
    node.ask(i, 1, () => 0);
    node.report(size.logLength);
    node.step();
  }
  return node;
};

/** Measures at one size. */
export const measureJudge = (size: JudgeSize, steps: number = measuredSteps): JudgeRow => {
  const keys = Math.max(1, Math.floor(size.stateBytes / valueBytes));
  const node = filled(size, keys);
  const judge: number[] = [];
  const host: number[] = [];
  for (let i = 0; i < steps; i++) {
    // A prime stride spreads the requests over the keys.
    node.ask(i * requestsPerStep, requestsPerStep, (j) => ((i * requestsPerStep + j) * 7919) % keys);
    node.report(size.logLength);
    node.step();
    judge.push(node.judgeMicros);
    host.push(node.hostMicros);
  }
  const microsPerStep = median(judge);
  return {
    ...size,
    logLengthAtEnd: node.logLength,
    sessionsAtEnd: node.liveSessions,
    bytesAtEnd: node.stateBytes,
    steps,
    microsPerStep: round(microsPerStep),
    microsPerRequest: round(microsPerStep / requestsPerStep),
    hostMicrosPerStep: round(median(host)),
  };
};

const small: JudgeSize = { logLength: 100, sessions: 10, stateBytes: 1_000_000 };

/** A small leader, then a longer log, more sessions, a larger state. */
const judgeSizes: readonly JudgeSize[] = [
  small,
  { ...small, logLength: 10_000 },
  { ...small, sessions: 10_000 },
  { ...small, stateBytes: 100_000_000 },
];

/** Measures every size. */
const benchJudge = (): readonly JudgeRow[] => judgeSizes.map((size) => measureJudge(size));

/** IronRSM's part of `ironkeel bench judge`. */
export const judgeReport = (): ToolResult => {
  const rows = benchJudge();
  const head = ['log', 'sessions', 'state MB', 'µs/step', 'µs/request', 'host µs/step'];
  const cells = rows.map((r) =>
    [r.logLength, r.sessions, r.stateBytes / 1e6, r.microsPerStep, r.microsPerRequest, r.hostMicrosPerStep].map(String),
  );
  return {
    text: `Cost of checking an IronRSM leader, with ${requestsPerStep} requests of ${valueBytes} bytes per step:\n${table(head, cells)}`,
    fields: { requestsPerStep, valueBytes, rows },
  };
};
