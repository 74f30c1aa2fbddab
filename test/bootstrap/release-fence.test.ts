/** A node ignores the peers whose release is too old. */
import { expect, it } from 'vitest';
import { incarnationsQuestion } from '../../src/node/bootstrap/incarnations-message.js';
import { type BootstrapMessage, bootstrapCodec, settingsDigestBytes } from '../../src/node/bootstrap/messages.js';
import { ReportServer } from '../../src/operations/admin/reports/report-server.js';
import { ReleaseFence } from '../../src/operations/real-node/release-fence.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';

const [peer, client] = [endPoint('10.0.0.2:1'), endPoint('10.0.0.9:1')];
const terms = new Uint8Array(settingsDigestBytes);

const messages: readonly BootstrapMessage[] = [
  { tag: 'ask', question: 5, life: 1, terms },
  { tag: 'answer', question: 5, life: 1, oldest: 3, newest: 3, birth: null },
  { tag: 'condition', question: 5, birth: 7, terms, missing: [], understudy: null },
];

const started = () => {
  const requests: Uint8Array[] = [];
  const changes: (string | undefined)[] = [];
  const fence = new ReleaseFence({
    peers: () => [peer],
    send: (_, bytes) => void requests.push(bytes),
    onChange: (_, release) => void changes.push(release),
  });
  const receive = (message: BootstrapMessage, source: EndPoint = peer): boolean =>
    fence.receive(source, bootstrapCodec.encode(message));
  /** Lets the peer answer the pending requests for its report, and returns their number. */
  const reportAs = (release: string, source: EndPoint = peer): number => {
    const transport = { sendAside: (_, page) => fence.receive(source, page), keyHeardFrom: () => undefined };
    const report = JSON.stringify({ state: { run: 1, release }, events: Array(500).fill('event') });
    const server = new ReportServer(
      transport,
      () => ({ nodes: [] }),
      () => report,
    );
    return requests.splice(0).filter((request) => server.receive(client, request)).length;
  };
  fence.start();
  return { changes, receive, reportAs, hidden: () => messages.map((message) => receive(message)) };
};

it.each(['0.2.0', '0.8.0', '0.8.11'])('ignores a peer of %s until it has been upgraded, and reports it once', (old) => {
  const { changes, reportAs, hidden } = started();
  for (let i = 0; i < 3; i++) expect([reportAs(old), hidden()]).toEqual([1, [true, true, true]]);
  reportAs('0.9.0');
  expect([changes, hidden()]).toEqual([
    [old, undefined],
    [false, false, false],
  ]);
});

it.each(['0.9.0', '0.10.0', '1.0.0'])('leaves a peer of %s alone', (release) => {
  const { changes, reportAs, hidden } = started();
  expect([reportAs(release), changes, hidden()]).toEqual([1, [], [false, false, false]]);
});

it('does not take a silent peer for outdated', () => {
  expect(started().hidden()).toEqual([false, false, false]);
});

it('asks each process for its report until it has answered', () => {
  const { changes, receive, reportAs } = started();
  for (const question of [5, 6]) receive({ tag: 'inquire', question });
  expect(reportAs('0.9.0')).toBe(3);
  for (const question of [7, incarnationsQuestion, 8]) receive({ tag: 'inquire', question });
  expect(reportAs('0.9.0')).toBe(0);
  receive({ tag: 'inquire', question: 1000 });
  expect([reportAs('0.8.0'), changes]).toEqual([1, ['0.8.0']]);
});

it('neither asks nor reports a sender outside the cluster', () => {
  const { changes, receive, reportAs } = started();
  reportAs('0.8.0', client);
  receive({ tag: 'inquire', question: 5 }, client);
  expect([reportAs('0.8.0'), changes]).toEqual([0, []]);
});
