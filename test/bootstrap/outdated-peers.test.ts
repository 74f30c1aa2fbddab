/** How a node tells a peer of a release before 0.8.0 from a later one. */
import { expect, it } from 'vitest';
import { incarnationsQuestion } from '../../src/node/bootstrap/incarnations-message.js';
import { type BootstrapMessage, bootstrapCodec, settingsDigestBytes } from '../../src/node/bootstrap/messages.js';
import { OutdatedPeers } from '../../src/node/bootstrap/outdated-peers.js';
import { releaseQuestion } from '../../src/operations/admin/reports/release-question.js';
import { ReportServer } from '../../src/operations/admin/reports/report-server.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const [peer, client] = [endPoint('10.0.0.2:1'), endPoint('10.0.0.9:1')];
const terms = new Uint8Array(settingsDigestBytes);

const status = (question: number): BootstrapMessage => ({
  tag: 'condition',
  question,
  birth: 7,
  terms,
  missing: [],
  understudy: null,
});

const started = () => {
  const questions: number[] = [];
  const reportRequests: Uint8Array[] = [];
  const changes: boolean[] = [];
  const timers = new Set<() => void>();
  const check = new OutdatedPeers({
    peers: () => [peer],
    send: (_, bytes) => {
      const message = bootstrapCodec.decode(bytes);
      if (E.isRight(message) && message.right.tag === 'inquire') questions.push(message.right.question);
      else reportRequests.push(bytes);
    },
    release: releaseQuestion,
    repeat: (work) => {
      timers.add(work);
      return () => void timers.delete(work);
    },
    onChange: (_, isOutdated) => void changes.push(isOutdated),
  });
  const receive = (message: BootstrapMessage, source: EndPoint = peer): boolean =>
    check.receive(source, bootstrapCodec.encode(message));
  /** Lets the peer answer the pending questions, and then polls it again. */
  const round = (answers: 'all' | 'as a later release' | 'none'): void => {
    for (const question of questions.splice(0))
      if (answers === 'all' || (answers !== 'none' && question !== incarnationsQuestion)) receive(status(question));
    for (const work of timers) work();
  };
  /** Lets the peer answer the pending requests for its report, and returns their number. */
  const reportAs = (release: string, source: EndPoint = peer): number => {
    const transport = { sendAside: (_, page) => check.receive(source, page), keyHeardFrom: () => undefined };
    const report = JSON.stringify({ state: { run: 1, release }, events: Array(500).fill('event') });
    const server = new ReportServer(
      transport,
      () => ({ nodes: [] }),
      () => report,
    );
    return reportRequests.splice(0).filter((request) => server.receive(client, request)).length;
  };
  check.start();
  return { questions, changes, timers, receive, round, reportAs };
};

it('leaves a peer of a later release alone', () => {
  const { changes, timers, receive, round } = started();
  round('as a later release');
  expect([changes, timers.size, receive(status(5))]).toEqual([[], 0, false]);
});

it('reports an old peer once, and hides its status from the quorum', () => {
  const { changes, receive, round } = started();
  for (let i = 0; i < 10; i++) round('all');
  expect([changes, receive(status(5))]).toEqual([[true], true]);
});

it('asks a peer that starts later, and answers no question with another', () => {
  const { questions, receive, round } = started();
  round('none');
  expect(receive({ tag: 'inquire', question: incarnationsQuestion })).toBe(false);
  expect(questions).toEqual([]);
  expect(receive({ tag: 'inquire', question: 5 })).toBe(false);
  expect(receive({ tag: 'ask', question: 5, life: 1, terms })).toBe(false);
  expect(questions).toEqual([incarnationsQuestion, incarnationsQuestion]);
});

it('takes neither silence nor a few lost answers for an upgrade', () => {
  const { changes, round } = started();
  for (let i = 0; i < 10; i++)
    for (const answers of ['all', 'as a later release', 'as a later release', 'none', 'none'] as const) round(answers);
  expect(changes).toEqual([true]);
});

it('accepts a peer that has been upgraded, and stops polling it', () => {
  const { changes, timers, receive, round } = started();
  round('all');
  for (let i = 0; i < 4; i++) round('as a later release');
  expect([changes, timers.size, receive(status(5))]).toEqual([[true, false], 0, false]);
});

it('ignores a peer whose report names 0.7.0, until it has been upgraded', () => {
  const { changes, timers, round, reportAs } = started();
  const rounds = (release: string): void => {
    for (let i = 0; i < 10; i++) {
      reportAs(release);
      round('as a later release');
    }
  };
  rounds('0.7.0');
  expect(changes).toEqual([true]);
  rounds('0.8.0');
  expect([changes, timers.size]).toEqual([[true, false], 0]);
});

it.each(['0.8.0', '0.9.0', '0.10.0', '10.7.0'])('leaves a peer of %s alone', (release) => {
  const { changes, reportAs } = started();
  expect([reportAs(release), changes]).toEqual([1, []]);
});

it('asks each process for its report until it has answered', () => {
  const { changes, receive, reportAs } = started();
  for (const question of [5, 6]) receive({ tag: 'inquire', question });
  expect(reportAs('0.8.0')).toBe(3);
  for (const question of [7, 8]) receive({ tag: 'inquire', question });
  expect(reportAs('0.8.0')).toBe(0);
  receive({ tag: 'inquire', question: 1000 });
  expect([reportAs('0.7.0'), changes]).toEqual([1, [true]]);
});

it('neither asks nor reports a sender outside the cluster', () => {
  const { questions, changes, receive, round, reportAs } = started();
  round('none');
  reportAs('0.7.0', client);
  receive({ tag: 'inquire', question: 5 }, client);
  receive(status(incarnationsQuestion), client);
  expect([questions, changes]).toEqual([[], []]);
});
