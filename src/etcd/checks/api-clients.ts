/** Simulated clients that use the whole API, and have every reply compared with the model. */
import { attempt, EtcdError } from '../api/errors.js';
import { grantRequest, noLease } from '../api/messages.js';
import { bytes } from '../api/protobuf.js';
import type { Call, Gateway } from '../gateway/gateway.js';
import type { CheckedCall } from './call-checker.js';
import type { World } from './clients.js';
import { codecs } from './model/calls.js';
import { flattened } from './model/validation.js';
import { type DrawnKind, Requests } from './requests.js';
import { StreamClient } from './stream-client.js';

const accessOf = (kind: DrawnKind, fields: object): CheckedCall['access'] => {
  if (kind === 'timeToLive' || kind === 'leases') return 'read';
  const ranges = flattened({ [kind]: fields }).map(({ range }) => range);
  if (ranges.includes(undefined)) return 'write';
  return ranges.length > 0 && ranges.every((range) => range?.serializable) ? 'stale' : 'read';
};

const send = (gateway: Gateway, kind: DrawnKind, call: Call, newLease: string): void => {
  if (kind === 'grant') gateway.grant(call, newLease);
  else if (kind === 'renew' || kind === 'revoke') gateway.changeLease(kind, call);
  else if (kind === 'compact' || kind === 'timeToLive' || kind === 'leases') gateway[kind](call);
  else if (kind === 'alarm' || kind === 'announce') gateway.forward(kind, call);
  else gateway.operate(kind, call);
};

/** Makes bursts of unary calls until the faults heal. */
class UnaryClient {
  readonly #world: World;
  readonly #requests: Requests;
  /** The highest revision that each gateway has returned. Its serializable reads must not go back. */
  readonly #returned = new WeakMap<Gateway, number>();
  #inFlight = 0;
  #nextLease = -1000;

  constructor(world: World, requests: Requests) {
    this.#world = world;
    this.#requests = requests;
  }

  readonly act = (): void => {
    const { random, isHealed, after } = this.#world;
    if (isHealed()) return;
    after(random.int(5, 40), this.act);
    for (let left = random.int(1, 24); left > 0 && this.#inFlight < 48; left--) this.#call(...this.#requests.call());
  };

  #call(kind: DrawnKind, fields: object): void {
    const { monitor, pickGateway, hasLeases } = this.#world;
    if (kind === 'grant' && !hasLeases()) return;
    const [gateway, request, access] = [pickGateway(), codecs[kind][0].encode(fields), accessOf(kind, fields)];
    const id = String(this.#nextLease--);
    const needsId = kind === 'grant' && grantRequest.decode(request).id === noLease;
    const executed = needsId ? grantRequest.encode({ ...fields, id }) : request;
    const check = monitor.calls.begin({ kind, access, request: executed });
    const seen = access === 'stale' ? (this.#returned.get(gateway) ?? 0) : monitor.seen;
    const done: Call['done'] = (result) => {
      this.#inFlight--;
      if (result instanceof EtcdError) return check({ ...result, revision: 0, body: bytes.absent });
      const { revision, body } = result;
      monitor.answered(seen, revision);
      this.#returned.set(gateway, Math.max(revision, this.#returned.get(gateway) ?? 0));
      check({ code: 0, details: '', revision, body: Buffer.concat(body) });
    };
    this.#inFlight++;
    const refused = attempt(() => send(gateway, kind, { request, done }, id));
    if (refused instanceof EtcdError) done(refused);
  }
}

/** Starts a client of the unary calls, and two of Watch streams. */
export const startApiClients = (world: World, hasLargeValues = false): void => {
  const requests = new Requests(world.random, () => world.monitor.spec, hasLargeValues);
  for (const Client of [UnaryClient, StreamClient, StreamClient]) new Client(world, requests).act();
};
