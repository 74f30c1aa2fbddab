/** The judge of a host compares all that a protocol's state consists of: the systems whose states are large. */
import { describe, it } from 'vitest';
import type { TypesOf } from '../../../src/define/define-system.js';
import { ironkv } from '../../../systems/ironkv/system.js';
import { ironrsm } from '../../../systems/ironrsm/system.js';
import { expectSeenWhole, type ShapeOf } from './state-shape.js';

type StateOf<S> = Omit<TypesOf<S>['state'], 'constants'>;

const seeds = Array.from({ length: 60 }, (_, i) => i + 1);

describe('the judge of a host sees every part of the state of', () => {
  it('IronRSM', { timeout: 300_000 }, async () => {
    const streamed = { never: 'these runs stay below protocol version 5' } as const;
    const ballot = { seqno: true, proposer: true } as const;
    const awaited = { address: true, key: true } as const;
    const limits = { sessionsMax: true, sessionIdleMs: true, sessionShare: true, replyBytesMax: true } as const;
    const request = {
      tag: true,
      client: true,
      token: true,
      ordered: true,
      opener: true,
      session: true,
      seqno: true,
      floor: true,
      until: true,
      value: true,
      configuration: true,
      member: true,
      life: true,
      add: awaited,
      remove: true,
      limits,
    } as const;
    const executedAtOnce = { never: 'a host executes a batch in the step that decides it' } as const;
    const shape: ShapeOf<StateOf<typeof ironrsm>> = {
      life: true,
      proposer: {
        phase: true,
        ballot,
        queue: { first: true, next: true, items: { each: request } },
        promises: {
          each: { truncationPoint: true, ahead: true, votes: { each: { ballot, batch: true } }, votedMax: true },
        },
        nextOpn: true,
        ahead: true,
      },
      acceptor: {
        maxBal: ballot,
        votes: { each: { ballot, batch: true, digest: true } },
        voteBytes: true,
        truncationPoint: true,
        checkpoints: { each: true },
        clock: { stamp: true, atMs: true },
      },
      learner: { maxBal: ballot, slots: { each: { digest: true, senders: { each: true }, batch: true } } },
      executor: {
        opsComplete: true,
        machine: {
          time: true,
          app: true,
          sessions: {
            uses: true,
            nextSession: true,
            live: {
              each: { token: true, floor: true, high: true, ordered: true, opener: true, use: true, usedAt: true },
            },
            tokens: { each: true },
            openers: { each: true },
            ended: { first: true, next: true, items: { each: { session: true, high: true } } },
            highs: { each: true },
            done: { each: { session: true, seqno: true, digest: true, reply: true } },
            replyBytes: true,
          },
          membership: {
            ...{ configuration: true, since: true, awaited, former: { each: { address: true, life: true } } },
            limits,
            members: { each: { ...awaited, life: true } },
          },
        },
        decided: { ballot: { seqno: executedAtOnce, proposer: executedAtOnce }, batch: executedAtOnce },
        log: { each: true },
        logStart: true,
        logBytes: true,
      },
      transfer: {
        supplied: { each: true },
        source: true,
        askedOpn: true,
        inbound: {
          supplier: true,
          opn: true,
          at: { tag: true, offset: true, after: true },
          sessions: { each: true },
          app: true,
          fresh: true,
          tries: true,
          offset: streamed,
        },
        outbound: {
          each: {
            opn: true,
            sessions: true,
            tail: { never: 'simulated replies are short' },
            fresh: true,
            stream: streamed,
          },
        },
        outboundApps: { each: true },
      },
      election: {
        view: ballot,
        suspectors: { each: true },
        epochEndMs: true,
        epochLengthMs: true,
        fresh: { each: request },
        waiting: { each: request },
      },
      timers: { nextHeartbeatMs: true, nextProgressCheckMs: true, retransmitMs: true, opsAtLastCheck: true },
      reads: {
        round: true,
        confirmed: { each: true },
        queue: {
          first: true,
          next: true,
          items: { each: { client: true, reader: true, number: true, value: true, round: true, opn: true } },
        },
      },
    };
    await expectSeenWhole(ironrsm, shape, seeds);
  });

  it("IronRSM's current protocol version", { timeout: 300_000 }, async () => {
    const stream = { next: { tag: true }, sentBytes: true, receivedBytes: true, idleEpochs: true, isInstalled: true };
    const added = { transfer: { inbound: { offset: true }, outbound: { each: { stream } } } };
    await expectSeenWhole(ironrsm, added, seeds, {});
  });

  it('IronKV', { timeout: 300_000 }, async () => {
    const session = { number: true, nonce: true } as const;
    const outcome = { tag: true, done: true, number: true, sum: true, error: true } as const;
    const knowledge = {
      session,
      floor: true,
      next: true,
      records: { each: { seqno: true, outcome } },
    } as const;
    const roster = { version: true, hosts: { each: { address: true, key: true, standing: true } } } as const;
    const shape: ShapeOf<StateOf<typeof ironkv>> = {
      index: true,
      roster,
      table: { each: true },
      ends: { each: true },
      map: { each: { lo: true, host: true } },
      sessions: { each: { ...knowledge, stamp: true } },
      horizons: { each: true },
      bounds: { each: true },
      counts: { stamp: true, opened: true },
      peers: {
        each: {
          received: true,
          sent: true,
          acked: true,
          unackedBytes: true,
          told: true,
          announced: true,
          warned: true,
          introduced: true,
          knows: true,
          pieces: { each: { seqno: true, takenBack: true } },
          resendAtMs: true,
          waitMs: true,
          ackedAtCheck: true,
        },
      },
      unacked: {
        each: {
          tag: true,
          lo: true,
          hi: true,
          pairs: { each: { key: true, value: true } },
          ttls: { each: { pair: true, leftMs: true } },
          digest: true,
          horizons: { each: true },
          sessions: { each: knowledge },
          bound: true,
          horizon: true,
          roster,
          bounds: { each: true },
          upTo: true,
          takenBack: { each: true },
          map: { each: { lo: true, host: true } },
        },
      },
      held: {
        each: {
          ...{ tag: true, lo: true, hi: true, digest: true, horizons: { each: true } },
          pairs: { each: { key: true, value: true } },
          ttls: { each: { pair: true, leftMs: true } },
          sessions: { each: knowledge },
        },
      },
      moves: { each: { administrator: true, seqno: true, next: true, hi: true, recipient: true, last: true } },
      shards: { each: { seqno: true, verdict: true } },
    };
    await expectSeenWhole(ironkv, shape, seeds);
  });
});
