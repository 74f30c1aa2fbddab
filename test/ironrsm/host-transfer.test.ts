/** One replica alone: how it catches up, from a log or by a state in pieces, and serves those who do. */
import { describe, expect, test } from 'vitest';
import { natMax } from '../../src/spec/nat.js';
import { E } from '../../src/spec/prelude.js';
import { type Cursor, digestOf, sessionsCodec } from '../../systems/ironrsm/shared/messages.js';
import {
  ballot,
  batchOf,
  bytesOf,
  execute,
  firstCursor,
  having,
  heartbeat,
  LoneReplica,
  messagesOf,
  open,
  supply,
} from './lone-replica.js';
import { anyRecorder, replicaAt } from './recorder.js';
import type { RecordingIo } from './recording-io.js';

const requestedOpns = (io: RecordingIo): number[] => messagesOf('catchUpRequest', io.sent).map((m) => m.opn);

describe('a replica that receives a catch-up request', () => {
  test('supplies its log from that position, up to a limit of operations', () => {
    const lone = having(5, { catchUpOpsMax: 2 });
    const io = lone.take(2, { tag: 'catchUpRequest', opn: 1 });
    expect(io.sent.map((p) => p.target)).toEqual([replicaAt(2)]);
    expect(messagesOf('catchUpSupply', io.sent)).toEqual([supply(1, [batchOf(execute(1)), batchOf(execute(2))], 5)]);
  });

  test('supplies batches up to a byte limit, and at least one', () => {
    const bytes = batchOf(execute(1)).length;
    for (const [catchUpBytesMax, count] of [
      [2 * bytes, 2],
      [2 * bytes - 1, 1],
      [1, 1],
    ] as const) {
      const io = having(5, { catchUpBytesMax }).take(2, { tag: 'catchUpRequest', opn: 1 });
      expect(messagesOf('catchUpSupply', io.sent)[0]?.batches).toHaveLength(count);
    }
  });

  test('does not reply to a replica that is up to date', () => {
    expect(having(3).ignores(2, { tag: 'catchUpRequest', opn: 3 })).toBe(true);
    expect(having(3).ignores(2, { tag: 'catchUpRequest', opn: natMax })).toBe(true);
  });

  test('begins to send its state if its log no longer holds the operation', () => {
    const lone = having(5, { retainOpsMax: 2, pieceBytesMax: 20 });
    expect(messagesOf('catchUpSupply', lone.take(2, { tag: 'catchUpRequest', opn: 3 }).sent)).toHaveLength(1);
    const io = lone.take(2, { tag: 'catchUpRequest', opn: 2 });
    const [sent] = messagesOf('statePiece', io.sent);
    expect(sent).toMatchObject({ opn: 5, at: firstCursor, next: { tag: 'sessions', offset: 20 } });
    expect(sent?.bytes).toHaveLength(20);
    expect(sent?.digest).toEqual(digestOf(sent?.bytes ?? new Uint8Array()));
    expect(lone.host.transfer.outbound.get(replicaAt(2))).toMatchObject({ opn: 5, fresh: true });
  });

  test('keeps sending the same state while it executes more, until that state no longer helps', () => {
    const lone = having(5, { retainOpsMax: 0 });
    lone.take(2, { tag: 'catchUpRequest', opn: 2 });
    lone.decide(0, execute(5));
    expect(messagesOf('statePiece', lone.take(2, { tag: 'catchUpRequest', opn: 4 }).sent)[0]?.opn).toBe(5);
    expect(messagesOf('statePiece', lone.take(2, { tag: 'catchUpRequest', opn: 5 }).sent)[0]?.opn).toBe(6);
  });

  test('sends the pieces of that state, and of no other, whatever it executes meanwhile', () => {
    const lone = having(6, { retainOpsMax: 0, pieceBytesMax: 20 });
    lone.take(2, { tag: 'catchUpRequest', opn: 0 });
    lone.decide(0, execute(6));
    let at: Cursor | null = firstCursor;
    const sessions: Uint8Array[] = [];
    let app: unknown = anyRecorder.initial;
    let pieces = 0;
    while (at !== null) {
      const io: RecordingIo = lone.take(2, { tag: 'stateRequest', opn: 6, at });
      const [sent] = messagesOf('statePiece', io.sent);
      if (sent === undefined) throw new Error('no piece');
      expect(sent.at).toEqual(at);
      expect(sent.bytes.length).toBeLessThanOrEqual(20);
      if (at.tag === 'sessions') sessions.push(sent.bytes);
      else {
        const joined = anyRecorder.join(app, sent.bytes);
        app = E.isRight(joined) ? joined.right : undefined;
      }
      at = sent.next;
      pieces++;
    }
    expect(pieces).toBeGreaterThan(4);
    expect(app).toEqual(['r1', 'r2', 'r3', 'r4', 'r5']);
    const record = sessionsCodec.decode(new Uint8Array(Buffer.concat(sessions)));
    expect(E.isRight(record) && record.right).toMatchObject({
      uses: 6,
      nextSession: 1,
      sessions: [{ id: 0, floor: 1, high: 5, ordered: false, opener: '', use: 6, usedAt: 0 }],
      first: 0,
      ended: [],
      done: [1, 2, 3, 4, 5].map((seqno) => ({ session: 0, seqno })),
    });
  });

  test('lists live sessions and replies in order, and evicted sessions in eviction order', () => {
    const lone = new LoneReplica({ retainOpsMax: 0, sessionsMax: 3, sessionWindow: 4, sessionIdleMs: 5 });
    lone.decide(0, open(0), open(1), open(2));
    lone.decide(0, execute(3), ...[2, 1, 4].map((seqno) => execute(seqno, { session: 1 })));
    lone.decideAt(6, open(3), open(4), execute(1, { session: 3 }));
    const [sent] = messagesOf('statePiece', lone.take(2, { tag: 'catchUpRequest', opn: 0 }).sent);
    const record = sessionsCodec.decode(sent?.bytes ?? new Uint8Array());
    if (E.isLeft(record)) throw new Error(String(record.left));
    expect(record.right).toMatchObject({ time: 6, uses: 10, nextSession: 5, first: 0 });
    expect(record.right.sessions.map((s) => [s.id, s.use, s.usedAt])).toEqual([
      [1, 7, 0],
      [3, 10, 6],
      [4, 9, 6],
    ]);
    expect(record.right.ended).toEqual([
      { session: 2, high: 0 },
      { session: 0, high: 3 },
    ]);
    expect(record.right.done.map((d) => [d.session, d.seqno])).toEqual([
      [1, 4],
      [1, 1],
      [1, 2],
      [3, 1],
    ]);
  });

  test('ignores a request for a piece of another state, or for a nonexistent piece', () => {
    const lone = having(3, { retainOpsMax: 0 });
    expect(lone.ignores(2, { tag: 'stateRequest', opn: 3, at: firstCursor })).toBe(true);
    lone.take(2, { tag: 'catchUpRequest', opn: 0 });
    expect(lone.ignores(0, { tag: 'stateRequest', opn: 3, at: firstCursor })).toBe(true);
    expect(lone.ignores(2, { tag: 'stateRequest', opn: 2, at: firstCursor })).toBe(true);
    expect(lone.ignores(2, { tag: 'stateRequest', opn: 3, at: { tag: 'sessions', offset: natMax } })).toBe(true);
    expect(lone.ignores(2, { tag: 'stateRequest', opn: 3, at: { tag: 'app', after: bytesOf('99') } })).toBe(true);
  });

  test('drops a state that is not requested for an epoch, or whose receiver has caught up', () => {
    const lone = having(3, { retainOpsMax: 0, viewTimeoutMs: 10 });
    lone.take(2, { tag: 'catchUpRequest', opn: 0 });
    lone.take(0, { tag: 'catchUpRequest', opn: 0 });
    lone.at(10);
    expect([...lone.host.transfer.outbound.keys()]).toEqual([replicaAt(2), replicaAt(0)]);
    lone.take(2, { tag: 'stateRequest', opn: 3, at: { tag: 'app', after: null } });
    lone.at(20);
    expect([...lone.host.transfer.outbound.keys()]).toEqual([replicaAt(2)]);
    lone.take(2, heartbeat(ballot(1, 0), { opsComplete: 2 }));
    expect(lone.host.transfer.outbound.size).toBe(1);
    lone.take(2, heartbeat(ballot(1, 0), { opsComplete: 3 }));
    expect(lone.host.transfer.outbound.size).toBe(0);
  });
});

describe('a replica that lags', () => {
  const behind = (parameters = {}): LoneReplica => having(1, { retransmitPeriodMs: 50, ...parameters });

  test('asks the replicas that are ahead in turn, with backoff', () => {
    const lone = behind({ retransmitPeriodMsMax: 150 });
    lone.at(100_000);
    lone.step([0, heartbeat(ballot(1, 0), { opsComplete: 9 })], [2, heartbeat(ballot(1, 0), { opsComplete: 5 })]);
    const targets: string[] = [];
    const times: number[] = [];
    for (let i = 0; i < 4; i++) {
      const io = lone.at(lone.host.timers.nextProgressCheckMs);
      times.push(lone.nowMs);
      expect(requestedOpns(io)).toEqual([1]);
      const target = io.sent.find((p) => p.message.tag === 'catchUpRequest')?.target ?? '';
      targets.push(target);
      const askFrom = [replicaAt(0), replicaAt(1), replicaAt(2)].indexOf(target as never);
      expect(io.actions).toContainEqual({ action: 'checkProgress', witness: { fetchFrom: null, askFrom } });
    }
    expect(targets).toEqual([replicaAt(2), replicaAt(0), replicaAt(2), replicaAt(0)]);
    expect(times.map((t) => t - (times[0] as number))).toEqual([0, 100, 250, 400]);
    expect(lone.host.transfer.askedOpn).toBe(1);
  });

  test('asks only replicas that are ahead, if there are any', () => {
    const lone = behind();
    lone.at(100_000);
    lone.step([0, heartbeat(ballot(1, 0), { opsComplete: 1 })]);
    expect(requestedOpns(lone.at(100_050))).toEqual([]);
    lone.step([0, heartbeat(ballot(1, 0), { opsComplete: 2 })]);
    for (let i = 0; i < 3; i++) {
      const io = lone.at(lone.host.timers.nextProgressCheckMs);
      expect(io.sent.filter((p) => p.message.tag === 'catchUpRequest').map((p) => p.target)).toEqual([replicaAt(0)]);
    }
  });

  test('executes supplied batches without replying, and keeps asking while there are more', () => {
    const lone = behind();
    const io = lone.take(
      2,
      supply(
        1,
        [1, 2, 3].map((n) => batchOf(execute(n))),
        9,
      ),
    );
    expect(lone.executed).toEqual(['r1', 'r2', 'r3']);
    expect(messagesOf('reply', io.sent)).toEqual([]);
    expect(lone.host.transfer.supplied.size).toBe(0);
    expect(requestedOpns(io)).toEqual([4]);
    expect(io.sent.map((p) => p.target)).toEqual([replicaAt(2)]);
    expect(io.actions.at(-1)).toEqual({ action: 'catchUp' });
    expect(lone.step().actions).toEqual([]);
    const last = lone.take(2, supply(4, [batchOf(execute(4))], 5));
    expect(requestedOpns(last)).toEqual([]);
    expect(lone.host.transfer.source).toBe(null);
  });

  test('accepts overlapping and reordered supplies, within the log length', () => {
    const lone = behind({ logLengthMax: 3 });
    lone.take(
      2,
      supply(
        2,
        [2, 3, 4].map((n) => batchOf(execute(n))),
        5,
      ),
    );
    expect([...lone.host.transfer.supplied.keys()]).toEqual([2, 3]);
    lone.take(0, supply(2, [batchOf(execute(7)), batchOf(execute(3))], 4));
    lone.take(0, supply(0, [batchOf(open()), batchOf(execute(1))], 2));
    expect(lone.executed).toEqual(['r1', 'r2', 'r3']);
    expect(lone.host.executor.sessions.nextId).toBe(1);
    expect(lone.ignores(0, supply(natMax, [batchOf()], natMax))).toBe(true);
  });

  test('requests no batch that was supplied, and none twice', () => {
    const lone = behind();
    const io = lone.take(2, supply(3, [batchOf(execute(3))], 9));
    expect(requestedOpns(io)).toEqual([1]);
    expect(requestedOpns(lone.take(0, supply(3, [batchOf(execute(3))], 9)))).toEqual([]);
  });

  test('prefers a batch decided by votes to the same batch from a supply, and replies to it', () => {
    const lone = behind();
    const batch = batchOf(execute(1));
    const io = lone.step(
      [1, { tag: '2a', ballot: ballot(9, 1), opn: 1, batch }],
      [0, { tag: '2b', ballot: ballot(9, 1), opn: 1, digest: digestOf(batch) }],
      [2, supply(1, [batch], 2)],
    );
    expect(messagesOf('reply', io.sent)).toHaveLength(1);
    expect(lone.host.transfer.supplied.size).toBe(0);
  });

  test('does not keep alive the whole message of which it kept a batch', () => {
    const lone = behind();
    const message = new Uint8Array(1 << 17);
    lone.take(2, supply(2, [message.subarray(0, 10)], 3));
    expect(lone.host.transfer.supplied.get(2)?.buffer.byteLength).toBe(10);
  });
});
