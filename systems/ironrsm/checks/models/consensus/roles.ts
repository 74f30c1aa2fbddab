/**
 * Splits the bounded model's replicas into roles that take real protocol steps. A role is the part of a replica's state
 * that its steps read and write. Each step runs in an otherwise initial replica, and must leave the rest unchanged.
 */
import { PartPool } from '../../../../../src/checks/explorer/part-pool.js';
import { equalValues } from '../../../../../src/refinement/values/index.js';
import { counter } from '../../../../../src/replication/shared/applications/counter.js';
import { type EndPoint, endPoint } from '../../../../../src/spec/endpoint.js';
import type { Packet } from '../../../../../src/spec/packet.js';
import { O } from '../../../../../src/spec/prelude.js';
import {
  type Acceptor,
  type Executor,
  initReplica,
  ironrsmProtocol,
  type Replica,
  type ReplicaStep,
} from '../../../protocol/protocol.js';
import { type Configuration, defaultParameters } from '../../../shared/configuration.js';
import type { RsmMessage } from '../../../shared/messages.js';

export type RsmPacket = Packet<RsmMessage>;

/** A replica as a proposer. */
export type ProposerRole = Pick<Replica, 'proposer' | 'election'>;
/** A replica as an acceptor. */
export type AcceptorRole = Acceptor;
/** A replica as a learner and executor. */
export interface LearnerRole {
  readonly learner: Replica['learner'];
  readonly executor: Executor;
}

/** The model's cluster. Batches hold one request, and timer periods are 0, since time only enables steps. */
export const boundedConfiguration = (acceptors: number): Configuration => ({
  replicas: Array.from({ length: acceptors }, (_, i) => endPoint(`10.0.0.${i + 1}:7000`)),
  app: counter,
  parameters: {
    ...defaultParameters,
    batchRequestsMax: 1,
    logLengthMax: 8,
    heartbeatPeriodMs: 0,
    viewTimeoutMs: 0,
    viewTimeoutMsMax: 0,
    retransmitPeriodMs: 0,
  },
});

/** The result of a step. It is cached, so the same step always returns the same `sends` array. */
export interface Taken<R> {
  readonly role: R;
  readonly sends: readonly RsmPacket[];
}

/** How to insert a role into a replica, and extract it. */
interface Shape<R> {
  readonly into: (replica: Replica, role: R) => Replica;
  readonly from: (replica: Replica) => R;
}

/** A step violated an assumption of the model, so its reductions would be unsound. */
export class ReductionFault extends Error {
  override readonly name = 'ReductionFault';
}

/** Maps a sent packet to the packets that the model's network keeps. */
export type Hearing = (packet: RsmPacket) => readonly RsmPacket[];

/** Keeps the packets that affect agreement. All votes go to `learner`, so it sees any vote that a replica could. */
export const heardBy =
  (learner: EndPoint): Hearing =>
  (packet) => {
    const { message, source, target } = packet;
    if (message.tag !== '2b') return ['1a', '1b', '2a'].includes(message.tag) ? [packet] : [];
    // A voter always sends its vote to itself. The other recipients depend on the cluster's size.
    return target === source ? [{ ...packet, target: learner }] : [];
  };

/** One role of one replica, with interned states and memoized steps. */
export class Role<R extends object> {
  readonly initial: R;
  readonly pool = new PartPool<R>();
  readonly #replica: Replica;
  readonly #shape: Shape<R>;
  readonly #taken = new Map<R, Map<unknown, Taken<R> | undefined>>();
  readonly #heard: Hearing;

  constructor(configuration: Configuration, index: number, shape: Shape<R>, heard: Hearing) {
    this.#replica = initReplica(configuration, configuration.replicas[index] as Replica['constants']['me']);
    this.#shape = shape;
    this.#heard = heard;
    this.initial = this.pool.of(shape.from(this.#replica)).value;
  }

  /**
   * Takes `steps` in order, and caches the result under `key`, an object or a string. Returns `undefined` if any step
   * is not enabled.
   */
  take(from: R, key: unknown, steps: () => readonly ReplicaStep[]): Taken<R> | undefined {
    let known = this.#taken.get(from);
    if (known === undefined) {
      known = new Map();
      this.#taken.set(from, known);
    }
    if (known.has(key)) return known.get(key);
    const taken = this.#steps(from, steps());
    // Run the steps twice to detect nondeterminism.
    const again = this.#steps(from, steps());
    if (taken?.role !== again?.role || !equalValues(taken?.sends ?? [], again?.sends ?? []))
      throw new ReductionFault(`a step of the protocol is not deterministic: ${JSON.stringify(steps()[0]?.tag)}`);
    if (!this.pool.isIntact(this.pool.of(from)))
      throw new ReductionFault(`a protocol step modifies its state in place: ${JSON.stringify(steps()[0]?.tag)}`);
    known.set(key, taken);
    return taken;
  }

  /** The step that consumes a packet; always possible. */
  consume(from: R, packet: RsmPacket): Taken<R> {
    const taken = this.take(from, packet, () => [{ tag: 'process', packet, timeMs: 0 }]);
    if (taken === undefined) throw new ReductionFault(`a ${packet.message.tag} could not be consumed`);
    return taken;
  }

  #steps(from: R, steps: readonly ReplicaStep[]): Taken<R> | undefined {
    let replica = this.#shape.into(this.#replica, from);
    const sends: RsmPacket[] = [];
    for (const step of steps) {
      const next = ironrsmProtocol.step(replica, step);
      if (O.isNone(next)) return undefined;
      replica = next.value.state;
      sends.push(...next.value.sends.flatMap(this.#heard));
    }
    const role = this.#shape.from(replica);
    const rest = this.#shape.into(replica, this.initial);
    for (const part of Object.keys(rest) as (keyof Replica)[]) {
      if (part !== 'constants' && rest[part] !== this.#replica[part] && !equalValues(rest[part], this.#replica[part]))
        throw new ReductionFault(`${steps.map(({ tag }) => tag).join(', ')} changed the ${part} of another role`);
    }
    return { role: this.pool.of(role).value, sends };
  }
}

/** The shapes of the three roles. */
export const shapes: {
  readonly proposer: Shape<ProposerRole>;
  readonly acceptor: Shape<AcceptorRole>;
  readonly learner: Shape<LearnerRole>;
} = {
  proposer: {
    into: (replica, role) => ({ ...replica, ...role }),
    from: ({ proposer, election }) => ({ proposer, election }),
  },
  acceptor: { into: (replica, acceptor) => ({ ...replica, acceptor }), from: ({ acceptor }) => acceptor },
  learner: {
    into: (replica, role) => ({ ...replica, ...role }),
    from: ({ learner, executor }) => ({ learner, executor }),
  },
};
