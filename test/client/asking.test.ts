/** The client of a system without sessions: one request at a time, asked until it is answered or late. */
import { describe, expect, it } from 'vitest';
import { AskingCore, type AskingOutcome } from '../../src/client/asking.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

type Message = { readonly tag: 'ask' | 'tell'; readonly seqno: number; readonly text: string };

const [a, b] = ['127.0.0.1:7001', '127.0.0.1:7002'].map(endPoint) as [EndPoint, EndPoint];

/** A client of `a` and `b`, what it sent (to whom, which seqno), and how its requests ended. */
const clientOf = (targets: readonly EndPoint[] = [a, b]) => {
  const sent: (readonly [EndPoint, number])[] = [];
  const ended: (readonly [number, AskingOutcome<string>])[] = [];
  const onSettled: (() => void)[] = [];
  const core = new AskingCore<Message, string, string>(
    {
      targets,
      request: (text, seqno) => ({ tag: 'ask', seqno, text }),
      answer: (_, seqno, m) => (m.tag === 'tell' && m.seqno === seqno ? m.text : undefined),
    },
    7,
    {
      send: (to, { seqno }) => sent.push(...to.map((target) => [target, seqno] as const)) > 0,
      settled: (id, outcome) => {
        ended.push([id, outcome]);
        onSettled.shift()?.();
      },
    },
    { retryMs: 100, retryMsMax: 300, random: () => 0.5 },
  );
  const tell = (source: EndPoint, seqno: number, nowMs: number): void =>
    core.onPacket(source, { tag: 'tell', seqno, text: `told ${seqno}` }, nowMs);
  return { core, sent, ended, onSettled, tell };
};

const known = (outcome: AskingOutcome<string> | undefined) =>
  outcome !== undefined && E.isLeft(outcome) ? [outcome.left.tag, outcome.left.known] : outcome;

describe('a client without a session', () => {
  it('has one request outstanding, and sends the next after the reply', () => {
    const { core, sent, ended, tell } = clientOf();
    expect([core.request(0, 'x', 1000), core.request(0, 'y', 1000)]).toEqual([7, 8]);
    expect(sent).toEqual([[a, 7]]);
    tell(a, 7, 10);
    expect([ended, sent]).toEqual([
      [[7, E.right('told 7')]],
      [
        [a, 7],
        [a, 8],
      ],
    ]);
    tell(a, 8, 20);
    expect([core.busy, core.wakeAtMs, core.nextId]).toEqual([false, Infinity, 9]);
  });

  it('ignores replies to other requests, and replies from unknown senders', () => {
    const { core, ended, tell } = clientOf([a]);
    core.request(0, 'x', 1000);
    tell(a, 6, 1);
    tell(b, 7, 1);
    expect([ended, core.busy]).toEqual([[], true]);
    tell(a, 7, 2);
    tell(a, 7, 3);
    expect(ended).toHaveLength(1);
  });

  it('retries at the next target with the same seqno, and stays with the target that replied', () => {
    const { core, sent, tell } = clientOf();
    core.request(0, 'x', 10_000);
    core.onTime(core.wakeAtMs - 1);
    expect(sent).toHaveLength(1);
    const times = [core.wakeAtMs];
    for (let i = 0; i < 3; i++) {
      core.onTime(core.wakeAtMs);
      times.push(core.wakeAtMs);
    }
    expect([sent, times]).toEqual([
      [
        [a, 7],
        [b, 7],
        [a, 7],
        [b, 7],
      ],
      [100, 250, 475, 775],
    ]);
    tell(a, 7, 800);
    core.request(800, 'y', 10_000);
    expect(sent.at(-1)).toEqual([a, 8]);
  });

  it('times out, reports the known outcome, and switches away from the unresponsive target', () => {
    const { core, sent, ended } = clientOf();
    core.request(0, 'x', 50);
    core.request(0, 'y', 50);
    core.request(0, 'z', 80);
    expect(core.wakeAtMs).toBe(50);
    core.onTime(50);
    expect(ended.map(([id, outcome]) => [id, known(outcome)])).toEqual([
      [7, ['Timeout', 'unknown']],
      [8, ['Timeout', 'not executed']],
    ]);
    expect([sent, core.wakeAtMs]).toEqual([
      [
        [a, 7],
        [b, 9],
      ],
      80,
    ]);
  });

  it('accepts a new request from within its outcome callback', () => {
    const { core, sent, onSettled, tell } = clientOf();
    onSettled.push(() => core.request(5, 'y', 1000));
    core.request(0, 'x', 1000);
    tell(a, 7, 5);
    expect([sent.at(-1), core.busy]).toEqual([[a, 8], true]);
  });

  it('settles unanswered requests when it is closed', () => {
    const { core, ended } = clientOf();
    core.request(0, 'x', 1000);
    core.request(0, 'y', 1000);
    core.close();
    expect(ended.map(([, outcome]) => known(outcome))).toEqual([
      ['Closed', 'unknown'],
      ['Closed', 'not executed'],
    ]);
    expect(core.busy).toBe(false);
  });

  it('needs at least one target', () => {
    expect(() => clientOf([])).toThrow('at least one target');
  });
});
