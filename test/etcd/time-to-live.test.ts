/** TimeToLive bypasses the log only where that gives the answer of the application's clock. */
import { expect, it } from 'vitest';
import { EtcdError, errors } from '../../src/etcd/api/errors.js';
import { grantRequest, leaseRequest, leaseResponse } from '../../src/etcd/api/messages.js';
import { Gateway } from '../../src/etcd/gateway/gateway.js';
import { etcd } from '../../src/etcd/store/application.js';
import { type CommandKind, commandKinds, commandOf } from '../../src/etcd/store/commands.js';
import { Random } from '../../src/platform/random.js';

const id = '7';

/** A store with a lease of 60 s, and a gateway whose commands take `delayMs()` in each direction. */
class World {
  /** The application's clock. */
  timeMs = 5000;
  /** The gateway's clock. */
  nowMs = 123_456.5;
  delayMs = (): number => 1;
  /** Runs after a command has executed, and before its reply leaves. */
  meanwhile = (): void => undefined;
  state = etcd.upgraded(etcd.initial, Infinity);
  readonly commands: unknown[] = [];
  readonly gateway: Gateway;
  readonly #turns: (() => void)[] = [];
  #onStep = (): void => undefined;

  constructor(isSteady = true) {
    const soon = (callback: () => void): void => void this.#turns.push(callback);
    const request = (command: Uint8Array, _: boolean, done: (reply: Uint8Array) => void): void =>
      soon(() => {
        this.commands.push(commandKinds[command[0] ?? -1]);
        this.pass(this.delayMs());
        const reply = this.#apply(command);
        this.meanwhile();
        this.pass(this.delayMs());
        done(reply);
      });
    const onStep = (listener: () => void): void => {
      this.#onStep = listener;
    };
    const turns = { soon, nowMs: () => this.nowMs, isSteady };
    this.gateway = new Gateway({ request, state: () => this.state }, { onStep, afterSync: soon }, turns);
    this.run('grant', grantRequest.encode({ id, ttl: 60 }));
    this.pass(100);
    // The first call of a new gateway also waits until its replica has caught up.
    this.ttl();
    this.commands.length = 0;
  }

  /** What a command in the log would find now. */
  get trueTtl(): number {
    const lease = this.state.leases.get(id);
    return lease === undefined ? -1 : Math.max(0, Math.floor((lease.endsAtMs - Math.floor(this.timeMs)) / 1000));
  }

  pass(ms: number): void {
    this.timeMs += ms;
    this.nowMs += ms;
  }

  run(kind: CommandKind, request = leaseRequest.encode({ id })): void {
    this.#apply(commandOf(kind, request));
  }

  tick(): void {
    this.state = etcd.expiry.sweep(this.state, Math.floor(this.timeMs));
    this.#onStep();
  }

  ttl(): number | EtcdError | undefined {
    let result: number | EtcdError | undefined;
    this.gateway.timeToLive({
      request: leaseRequest.encode({ id }),
      done: (reply) => {
        result = reply instanceof EtcdError ? reply : leaseResponse.decode(Buffer.concat(reply.body)).ttl;
      },
    });
    while (this.#turns.length > 0) this.#turns.shift()?.();
    return result;
  }

  #apply(command: Uint8Array): Uint8Array {
    const { state, reply } = etcd.apply(this.state, command, Math.floor(this.timeMs));
    this.state = state;
    this.#onStep();
    return reply;
  }
}

it('needs only a barrier for a second after a reading of the clock', () => {
  const world = new World();
  expect([world.ttl(), world.ttl()]).toEqual([59, 59]);
  world.pass(1000);
  expect([world.ttl(), world.ttl()]).toEqual([58, 58]);
  expect(world.commands).toEqual(['barrier', 'barrier', 'clock', 'barrier']);
});

it('always reads the clock through the log if its own clock is unsteady', () => {
  const world = new World(false);
  expect([world.ttl(), world.commands]).toEqual([59, ['clock']]);
});

it('sees a renewal and a revocation through another gateway', () => {
  const world = new World();
  world.pass(5000);
  expect(world.ttl()).toBe(54);
  world.run('renew');
  world.pass(50);
  expect(world.ttl()).toBe(59);
  world.run('revoke');
  expect([world.ttl(), world.commands]).toEqual([-1, ['clock', 'barrier', 'barrier']]);
});

it('fails without a leader, although it has a reading', () => {
  const world = new World();
  world.gateway.replica.setCutOff(true);
  expect(world.ttl()).toBe(errors.noLeader);
});

it('notices that its machine was suspended', () => {
  const world = new World();
  for (let second = 0; second < 20; second++) {
    world.timeMs += 1000;
    world.tick();
  }
  expect([world.ttl(), world.commands]).toEqual([39, ['barrier', 'clock']]);
});

it.for([1, 20, 150])('gives a TTL that the lease had during the call, with delays of up to %i ms', (delayMsMax) => {
  const random = new Random(delayMsMax);
  const world = new World();
  const seen: number[] = [];
  world.delayMs = () => {
    seen.push(world.trueTtl);
    return random.between(0, delayMsMax);
  };
  world.meanwhile = () => {
    seen.push(world.trueTtl);
    if (random.chance(0.02)) world.run('renew');
  };
  for (let call = 0; call < 3000; call++) {
    world.pass(random.between(0, 30));
    seen.length = 0;
    const ttl = world.ttl();
    expect([...seen, world.trueTtl], `call ${call}`).toContain(ttl);
  }
  expect(world.commands.filter((kind) => kind === 'clock').length).toBeLessThan(delayMsMax < 100 ? 400 : 2000);
});
