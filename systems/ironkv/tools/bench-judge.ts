/**
 * IronKV's part of `ironkeel bench judge`: the cost of checking a step with one Set, at several table sizes. It feeds
 * synthetic requests to a host and its judge in one process, without sockets.
 */

import type { ToolResult } from '../../../src/define/tools/answer.js';
import { table } from '../../../src/define/tools/table.js';
import { PhasedStepIo } from '../../../src/host/step/phased-step-io.js';
import { Inbox } from '../../../src/network/inbox.js';
import { HostJudge } from '../../../src/refinement/host/host-judge.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { natMax } from '../../../src/spec/nat.js';
import { E } from '../../../src/spec/prelude.js';
import { type KvAction, KvHost } from '../host/host.js';
import { ironkvDefinition, type KvTypes } from '../refinement/host.js';
import { kvConfiguration } from '../shared/configuration.js';
import { type KvMessage, kvCodec } from '../shared/messages.js';

/** One measured size. */
export interface KvJudgeRow {
  readonly keys: number;
  readonly keysAtEnd: number;
  readonly steps: number;
  /** The judge's median time per step. */
  readonly microsPerSet: number;
  readonly microsPerSetP99: number;
  /** The host code's median time per step, for comparison. */
  readonly hostMicrosPerSet: number;
}

/** Bytes of each value of the table. */
const kvValueBytes = 100;

const me = endPoint('10.0.0.1:7000');
const client = endPoint('10.0.1.1:9000');

/** A host that owns everything, and one session that sets keys. */
class JudgedHost {
  readonly #host: KvHost;
  readonly #judge: HostJudge<KvTypes>;
  readonly #inbox = new Inbox<KvMessage>(1 << 10);
  readonly #io: PhasedStepIo<KvMessage, KvAction>;
  readonly #value = new Uint8Array(kvValueBytes).fill(7);
  #seqno = 0;
  #step = 0;
  hostMicros = 0;
  judgeMicros = 0;

  constructor() {
    const hosts: readonly EndPoint[] = [me];
    const configuration = kvConfiguration(hosts, []);
    if (E.isLeft(configuration)) throw new Error(configuration.left.join('; '));
    this.#host = new KvHost(configuration.right, me);
    this.#judge = new HostJudge(ironkvDefinition.refinement, configuration.right, me);
    const parts = { me, inbox: this.#inbox, codec: kvCodec, ghost: true };
    this.#io = new PhasedStepIo({ ...parts, nowMs: () => this.#step });
  }

  /** The number of keys in the host's table. */
  get keys(): number {
    return this.#host.table.size;
  }

  /** Queues one Set, with a floor that settles all earlier ones. */
  set(key: number): void {
    const seqno = this.#seqno++;
    const command = { tag: 'set', key: Buffer.from(`key-${key}`), value: this.#value, when: 'always' } as const;
    const session = { number: 0, nonce: 0 };
    const message = { tag: 'request', session, seqno, floor: seqno, until: natMax, ordered: false, command } as const;
    this.#inbox.push({ packet: { source: client, target: me, message }, bytes: kvCodec.encode(message) });
  }

  /** Runs and checks one step. */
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
  }
}

const fillPerStep = 256;
const warmUpSteps = 5000;
const measuredSteps = 20_000;

/** The value below which `share` of `values` lie. */
const quantile = (values: readonly number[], share: number): number =>
  Math.round(([...values].sort((a, b) => a - b)[Math.floor(values.length * share)] ?? 0) * 100) / 100;

/** Measures at one size. */
export const measureKvJudge = (keys: number, steps: number = measuredSteps): KvJudgeRow => {
  const node = new JudgedHost();
  for (let key = 0; key < keys; key++) {
    node.set(key);
    if (key % fillPerStep === fillPerStep - 1 || key === keys - 1) node.step();
  }
  const judge: number[] = [];
  const host: number[] = [];
  for (let i = 0; i < warmUpSteps + steps; i++) {
    // The stride scatters the keys over the table, as real requests would.
    node.set((i * 7919) % keys);
    node.step();
    if (i < warmUpSteps) continue;
    judge.push(node.judgeMicros);
    host.push(node.hostMicros);
  }
  return {
    ...{ keys, keysAtEnd: node.keys, steps },
    ...{ microsPerSet: quantile(judge, 0.5), microsPerSetP99: quantile(judge, 0.99) },
    hostMicrosPerSet: quantile(host, 0.5),
  };
};

/** Measures a small table, a larger one, and one of a million keys. */
const benchKvJudge = (): readonly KvJudgeRow[] => [10, 1000, 1_000_000].map((keys) => measureKvJudge(keys));

/** IronKV's part of `ironkeel bench judge`. */
export const judgeReport = (): ToolResult => {
  const rows = benchKvJudge();
  const head = ['keys', 'µs/Set', 'p99', 'host µs/Set'];
  const cells = rows.map((r) => [r.keys, r.microsPerSet, r.microsPerSetP99, r.hostMicrosPerSet].map(String));
  return {
    text: `Cost of checking an IronKV host, with one Set of ${kvValueBytes} bytes per step:\n${table(head, cells)}`,
    fields: { ironkv: { valueBytes: kvValueBytes, rows } },
  };
};
