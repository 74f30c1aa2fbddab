/** The order of a connection's commands while it shares requests, on sessions that the test answers by hand. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { type SendBatch, type SharingSession, shareRequests } from '../../src/client/shared-requests.js';

const batch: SendBatch<string, string> = (session, members) => {
  for (const { asked, settle, sendAlone } of members)
    session.request(asked, (outcome) => (outcome === 'refused' ? sendAlone() : settle(outcome)));
};

const setUp = () => {
  const sessions: string[][] = [];
  const replies: string[] = [];
  const inFlight = new Map<string, (outcome: string) => void>();
  const connect = shareRequests<string, string>(
    () => {
      const log: string[] = [];
      sessions.push(log);
      return {
        request: (asked, settled) => {
          log.push(asked);
          inFlight.set(asked, settled);
        },
        close: () => log.push('returned'),
      };
    },
    { asked: 'fence', isAbandoned: (outcome) => outcome === 'timeout' },
  );
  const connections: Record<string, SharingSession<string, string>> = { a: connect(), b: connect(), c: connect() };
  /** A command's first letter names its connection. */
  const send = (...commands: string[]): Promise<void> => {
    for (const one of commands) connections[one.charAt(0)]?.request(one, (end) => replies.push(`${one} ${end}`), batch);
    return turn();
  };
  const answer = (asked: string, outcome = 'ok'): void => inFlight.get(asked)?.(outcome);
  return { connections, send, answer, replies, sent: () => sessions.map((log) => log.join(' ')) };
};

it('lone commands share a session, which an unanswered pipeline does not hold up', async () => {
  const { send, answer, sent, replies } = setUp();
  await send('a1', 'c1', 'b1', 'c2');
  answer('a1');
  answer('b1');
  await send('c3');
  expect(sent()).toEqual(['c1 c2 c3', 'a1 b1 returned']);
  expect(replies).toEqual(['a1 ok', 'b1 ok']);
});

it('a command that is sent again stays ahead of the next one of its connection', async () => {
  const { send, answer, sent } = setUp();
  await send('a1', 'b1');
  await send('a2');
  answer('a1', 'refused');
  expect(sent()).toEqual(['a1 b1', 'a1 a2']);
});

it('a connection that hangs up has its command sent, and leaves the session to the others', async () => {
  const { connections, send, answer, sent, replies } = setUp();
  const sending = send('a1', 'b1', 'c1');
  connections.a?.close();
  await sending;
  connections.b?.close();
  answer('a1');
  answer('b1');
  expect(sent()).toEqual(['a1 b1 c1']);
  answer('c1');
  expect([sent(), replies]).toEqual([['a1 b1 c1 returned'], ['c1 ok']]);
});

it('after a timeout, a connection sends nothing until a fence has passed through the old session', async () => {
  const { send, answer, sent, replies } = setUp();
  await send('a1', 'b1');
  answer('a1', 'timeout');
  answer('b1');
  await send('a2');
  await send('a3');
  answer('fence', 'timeout');
  expect(sent()).toEqual(['a1 b1 fence fence']);
  answer('fence');
  expect(sent()).toEqual(['a1 b1 fence fence returned', 'a3']);
  expect(replies).toEqual(['a1 timeout', 'b1 ok', 'a2 timeout']);
});
