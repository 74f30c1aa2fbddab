/** Simulated clients of the gateways: one kind watches, and the other writes, reads and holds leases. */
import type { ClientIo } from '../../checks/simulator/simulated-system.js';
import { EtcdError } from '../api/errors.js';
import {
  compactRequest,
  deleteRequest,
  grantRequest,
  leaseRequest,
  leaseResponse,
  noLease,
  putRequest,
  rangeRequest,
  rangeResponse,
  txnRequest,
  type WatchRequest,
  watchRequest,
  watchResponse,
} from '../api/messages.js';
import type { Sparse } from '../api/protobuf.js';
import type { Call, Gateway } from '../gateway/gateway.js';
import { type Response, WatchStream } from '../gateway/watch-stream.js';
import type { SpecWatch } from '../spec.js';
import type { EtcdMonitor } from './monitor.js';
import { speedUp } from './traced.js';

/** What the clients of a run share. */
export interface World extends Pick<ClientIo<never>, 'random' | 'nowMs' | 'after'> {
  readonly monitor: EtcdMonitor;
  readonly pickGateway: () => Gateway;
  readonly hasLeases: () => boolean;
  readonly isHealed: () => boolean;
}

const keys = ['a', 'b', 'ba', 'c'];

/** Watches a range for the whole run. It is slow at times, and resumes on other nodes as etcd's clients do. */
export class Watcher {
  isFull = false;
  watch: SpecWatch;
  readonly #world: World;
  #gateway: Gateway | undefined;
  #stream: WatchStream | undefined;
  #isAsking = false;

  constructor(world: World) {
    this.#world = world;
    this.watch = { key: world.random.pick(['a', 'b']), end: world.random.pick(['b\0', 'c', 'e']), next: 1 };
    this.#act();
  }

  send({ revision, body }: Response): void {
    const response = watchResponse.decode(Buffer.concat(body));
    if (response.created) return;
    this.#world.monitor.watched(this.watch, revision, response);
    this.watch = { ...this.watch, next: response.canceled ? response.compactRevision : revision + 1 };
    if (response.canceled) this.#disconnect();
    this.isFull = this.#world.random.chance(0.3);
  }

  #disconnect(): void {
    this.#stream?.close();
    this.#stream = undefined;
  }

  #ask(request: Sparse<WatchRequest>): void {
    this.#isAsking = true;
    this.#stream?.handle(watchRequest.decode(watchRequest.encode(request)), (error) => {
      if (error instanceof EtcdError) this.#disconnect();
      this.#isAsking = false;
    });
  }

  readonly #act = (): void => {
    const { random, monitor, pickGateway, after } = this.#world;
    after(random.int(5, 60), this.#act);
    if (this.#stream === undefined) {
      const gateway = pickGateway();
      const { key, end, next } = this.watch;
      if (next > 1 && gateway !== this.#gateway) monitor.count('watch resumed on another node');
      this.#gateway = gateway;
      this.#stream = new WatchStream(gateway, this);
      this.#ask({ create: { key, rangeEnd: end, startRevision: next, progressNotify: true } });
    } else if (random.chance(0.2)) this.#disconnect();
    else {
      this.isFull &&= random.chance(0.4);
      if (random.chance(0.5)) this.#stream.notify();
      else if (!this.#isAsking) this.#ask({ progress: {} });
      this.#stream?.resume();
    }
  };
}

/** Makes some calls every few milliseconds, each on any node, until the faults heal. */
export class Caller {
  #inFlight = 0;
  readonly #world: World;
  #calls = 0;
  #lease = noLease;

  constructor(world: World) {
    this.#world = world;
  }

  start(): void {
    this.#act();
  }

  #call(request: Uint8Array, onReply?: (body: Uint8Array, revision: number) => void): Call {
    const { monitor } = this.#world;
    const { seen } = monitor;
    this.#inFlight++;
    const done: Call['done'] = (result) => {
      this.#inFlight--;
      if (result instanceof EtcdError) return;
      monitor.answered(seen, result.revision);
      onReply?.(Buffer.concat(result.body), result.revision);
    };
    return { request, done };
  }

  #useLease(gateway: Gateway): void {
    const { random, monitor, nowMs } = this.#world;
    const askedMs = nowMs();
    const hold = (body: Uint8Array): void => {
      const { id, ttl } = leaseResponse.decode(body);
      this.#lease = ttl > 0 ? id : noLease;
      if (ttl > 0) monitor.promised(id, askedMs + (ttl * 1000) / speedUp);
    };
    const held = leaseRequest.encode({ id: this.#lease });
    if (this.#lease === noLease || random.chance(0.2))
      gateway.grant(this.#call(grantRequest.encode({ ttl: random.int(2, 4) }), hold), String(this.#calls));
    else if (random.chance(0.75)) gateway.changeLease('renew', this.#call(held, hold));
    else gateway.changeLease('revoke', this.#call(held));
  }

  readonly #act = (): void => {
    const { random, isHealed, after } = this.#world;
    if (isHealed()) return;
    after(random.int(5, 40), this.#act);
    // A burst shares one request, so a run has many more calls than rounds of consensus.
    for (let left = random.int(1, 8); left > 0 && this.#inFlight < 32; left--) this.#callOnce();
  };

  readonly #callOnce = (): void => {
    const { random, monitor, pickGateway } = this.#world;
    const gateway = pickGateway();
    const key = random.pick(keys);
    const put = {
      key,
      value: Buffer.from(String(++this.#calls)),
      lease: random.pick([noLease, this.#lease, this.#lease]),
    };
    const recent = Math.max(1, monitor.seen - random.int(0, 3));
    const kind = random.int(0, 19);
    if (kind < 6) gateway.operate('put', this.#call(putRequest.encode(put)));
    else if (kind < 7) gateway.operate('deleteRange', this.#call(deleteRequest.encode({ key })));
    else if (kind < 10) {
      const success = [{ put }, { put: { ...put, key: 'bb' } }];
      gateway.operate('txn', this.#call(txnRequest.encode({ compare: random.pick([[], [{ key }]]), success })));
    } else if (kind < 11) gateway.compact(this.#call(compactRequest.encode({ revision: recent })));
    else if (kind < 16 && this.#world.hasLeases()) this.#useLease(gateway);
    else {
      const revision = random.pick([0, recent]);
      const request = rangeRequest.encode({ key: '\0', rangeEnd: '\0', revision });
      gateway.operate(
        'range',
        this.#call(request, (body, current) => monitor.read(revision || current, rangeResponse.decode(body).kvs)),
      );
    }
  };
}
