/** The histories of applications over bytes, and the digests of `primaryBackup`. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { primaryBackup } from '../../src/define/transformers/index.js';
import { withResultHistory } from '../../src/replication/confirmed-application.js';
import { historyCommand } from '../../src/replication/service/history.js';
import { heldToContract } from '../../src/replication/shared/contract.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E, O } from '../../src/spec/prelude.js';

const bytes = (text: string) => new TextEncoder().encode(text);

describe('an application over bytes', () => {
  /** Its state is a text, which it transfers in its own pieces of one character. */
  const application = withResultHistory(
    heldToContract<string>({
      name: 'text',
      initial: '',
      apply: (state, request) => ({ state: state + Buffer.from(request), reply: bytes('ok') }),
      piece: (state, after) => {
        const at = after?.[0] ?? 0;
        return { bytes: bytes(state.slice(at, at + 1)), next: at + 1 < state.length ? Uint8Array.of(at + 1) : null };
      },
      join: (state, piece) => E.right(state + Buffer.from(piece)),
      sizeOf: (state) => ({ value: state.length, unit: 'characters' }),
    }),
  );
  const started = (state: string) => application.command(state, historyCommand(true), 0);
  const logged = (before: unknown, request: string, reply = 'ok') =>
    application.recorded(before, application.apply(before, bytes(request), 0).state, bytes(reply));

  it('has a history that covers its first state, its changes and its replies', () => {
    const states = [
      logged(started('a'), 'b'),
      logged(started('x'), 'b'),
      logged(started('a'), 'c'),
      logged(started('a'), 'b', 'no'),
      logged(started('a'), ''),
      logged(started('a'), '', 'no'),
    ];
    expect(new Set(states.map((state) => application.historyOf(state).digest)).size).toBe(states.length);
  });

  it('keeps the identity of its state in a read, and sees only its own state', () => {
    const state = started('abc');
    expect(application.apply(state, bytes(''), 0).state).toBe(state);
    const ended = application.command(state, historyCommand(false), 0);
    expect([application.sizeOf(state).value, ended, application.restoredService(state)]).toEqual([
      3,
      'abc',
      E.right('abc'),
    ]);
  });

  it.each(['abc', logged(started('ab'), 'c')])('transfers its state with the history, if it has one (%#)', (state) => {
    let received = application.initial;
    let cursor: Uint8Array | null = null;
    do {
      const piece = application.piece(state, cursor, 100);
      received = application.join(received, piece.bytes).right;
      cursor = piece.next;
    } while (cursor !== null);
    expect(received).toEqual(state);
  });
});

describe('primaryBackup', () => {
  const nodes = [endPoint('10.0.0.1:7000'), endPoint('10.0.0.2:7000')];
  const constants = { nodes, parameters: { resendMs: 50, queueMax: 4, confirmResults: 1 } };
  /** A node whose code adds `amount`. Its reply does not show that. */
  const adding = (amount: number) => {
    const apply = (sum: number) => ({ state: sum + amount, reply: bytes('ok') });
    const { protocol } = primaryBackup({ name: 'sum', initial: 0, apply }).parts;
    return {
      first: (i: number) => ({ ...protocol.init(constants, nodes[i]), usage: {} }),
      step: (state, tag: string, packet) => O.toUndefined(protocol.step(state, { tag, packet, timeMs: 0 })),
    };
  };
  const message = { tag: 'request', seqno: 1, body: bytes('') };
  const request = { source: endPoint('10.0.1.1:1'), target: nodes[0], message };
  const run = (sending: number, storing: number, committing: number) => {
    const queued = adding(sending).step(adding(sending).first(0), 'enqueue', request);
    const stored = adding(storing).step(adding(storing).first(1), 'store', queued.sends[0]);
    // The backup may have restarted with the primary's code before a copy of the entry arrives.
    const again = adding(sending).step(stored.state, 'confirmAgain', queued.sends[0]);
    const committed = adding(committing).step(queued.state, 'commit', again.sends[0]);
    return { sums: [committed.state.machine, again.state.machine], replies: committed.sends.length };
  };

  it('applies a request whose results agree', () => {
    expect(run(1, 1, 1)).toEqual({ sums: [1, 1], replies: 1 });
  });

  it('skips a request on both nodes if only its change of state differs', () => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
    onTestFinished(() => warn.mockRestore());
    expect(run(1, 2, 1)).toEqual({ sums: [0, 0], replies: 0 });
  });

  it('stops a primary whose code changed after the backup stored its result', () => {
    expect(() => run(1, 1, 2)).toThrow('STATE_DIFFERS');
  });
});
