/** Reports between a node's observer and a tool, over a network in memory. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { bootstrapCodec } from '../../../src/node/bootstrap/messages.js';
import { witnessMessageIn } from '../../../src/node/bootstrap/rollback-witness.js';
import { advertisementCodec } from '../../../src/node/bootstrap/version-agreement.js';
import { type NodeReport, parseReport } from '../../../src/operations/admin/reports/report.js';
import { ReportClient } from '../../../src/operations/admin/reports/report-client.js';
import { encodeReportMessage, pageBytes } from '../../../src/operations/admin/reports/report-messages.js';
import { ReportServer } from '../../../src/operations/admin/reports/report-server.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { NodeEvents } from '../../../src/tools/status/events.js';
import { NodeObserver } from '../../../src/tools/status/node-observer.js';

const node = endPoint('192.0.2.1:7001');
const nodes = [{ id: 'a', address: node }];
const administrators = [endPoint('192.0.2.9:7900')];
const keys = {
  members: new Map([[node, 'node key']]),
  administrators: { from: new Set(administrators), keys: new Set(['administrator key']) },
  clients: new Set(['client key']),
};

interface Setting {
  readonly tool?: string;
  /** The tool's key. The cluster has keys if it is given. */
  readonly key?: string;
  readonly wantsUserData?: boolean;
  readonly loses?: (datagram: number) => boolean;
  /** Whether the node only knows the bootstrap's messages. */
  readonly isOld?: boolean;
}

const connected = ({ tool = '127.0.0.1:5000', key, wantsUserData = true, loses, isOld }: Setting = {}) => {
  const events = new NodeEvents();
  const waitingFor = (): string => 'starting';
  const parts = { nodes, me: node, release: '1.2.3', dataDir: undefined, events, waitingFor };
  const observer = new NodeObserver({ ...parts, gatewayLoading: () => undefined });
  const requests: Uint8Array[] = [];
  const replies: Uint8Array[] = [];
  let toTool: (source: EndPoint, bytes: Uint8Array) => void = () => undefined;
  const carry = (log: Uint8Array[], bytes: Uint8Array, deliver: () => void): void => {
    log.push(bytes);
    if (loses?.(requests.length + replies.length) !== true) queueMicrotask(deliver);
  };
  const reply = (bytes: Uint8Array): void => carry(replies, bytes, () => toTool(node, bytes));
  const transport = { sendAside: (_: EndPoint, bytes: Uint8Array) => reply(bytes), keyHeardFrom: () => key };
  const server = new ReportServer(transport, () => ({ nodes, administrators, ...(key && { keys }) }), observer.report);
  const toNode = (bytes: Uint8Array): void => {
    if (isOld !== true && server.receive(endPoint(tool), bytes)) return;
    const asked = bootstrapCodec.decode(bytes);
    if (E.isLeft(asked) || asked.right.tag !== 'inquire') return;
    const { question } = asked.right;
    const terms = new Uint8Array(16);
    reply(bootstrapCodec.encode({ tag: 'condition', question, birth: 7, terms, missing: [], understudy: null }));
  };
  const client = new ReportClient(
    {
      onAside: (callback) => {
        toTool = callback;
      },
      sendAside: (_, bytes) => carry(requests, bytes, () => toNode(bytes)),
    },
    wantsUserData,
  );
  const ask = async () => (await client.ask({ targets: [node], timeoutMs: 600_000 })).get(node);
  const report = async (): Promise<NodeReport> => {
    const answer = await ask();
    if (answer?.tag !== 'report') throw new Error(`no report: ${answer?.tag}`);
    return answer.report;
  };
  return { log: events.log, ask, report, requests, replies, toNode };
};

const violation = {
  message: 'Step 5 was refused: the host has secret',
  code: 'STATE_MISMATCH',
  rule: 'the states are equal',
  step: 5,
  evidence: { component: 'table', where: 'k', host: 'secret', protocol: 'other' },
  trace: '/traces/a.trace.json',
};

afterEach(() => {
  vi.useRealTimers();
});

describe('a report', () => {
  it('has each event once, in words', async () => {
    const { log, report } = connected();
    log('warn', 'peerLost', { peer: 'b' });
    expect(await report()).toMatchObject({
      state: { release: '1.2.3', phase: 'starting' },
      events: [{ level: 'warn', event: 'peerLost', text: 'Node b is unreachable.' }],
    });
    expect((await report()).events).toEqual([]);
    log('error', 'violation', violation);
    expect((await report()).events.map(({ refusal }) => refusal)).toEqual([
      {
        step: 5,
        code: 'STATE_MISMATCH',
        rule: 'the states are equal',
        difference: 'in table at k the host has secret and the protocol other',
        sides: { place: 'table at k', host: 'secret', protocol: 'other' },
        traceFile: '/traces/a.trace.json',
      },
    ]);
  });

  it('keeps the values of host and protocol apart, even if one resembles the words between them', async () => {
    const { log, report } = connected();
    const sides = { host: 'a', protocol: 'b and the protocol c' };
    log('error', 'violation', { ...violation, evidence: { component: 'table', ...sides } });
    expect((await report()).events[0]?.refusal?.sides).toEqual({ place: 'table', ...sides });
  });

  it('keeps a violation through many later events, and arrives whole although datagrams are lost', async () => {
    vi.useFakeTimers();
    const { log, report } = connected({ loses: (datagram) => datagram % 5 === 0 });
    log('error', 'violation', violation);
    for (let i = 0; i < 500; i++) log('warn', 'unlocked', { message: `${i} ${'é'.repeat(400)}` });
    const [{ events }] = await Promise.all([report(), vi.advanceTimersByTimeAsync(60_000)]);
    expect([events.length, events[0]?.event, events.at(-1)?.text]).toEqual([
      64,
      'violation',
      `499 ${'é'.repeat(400)}.`,
    ]);
  });

  it.each<[string, Setting, boolean]>([
    ["an administrator's key", { key: 'administrator key' }, true],
    ["a node's key", { key: 'node key' }, true],
    ["a client's key, even on loopback", { key: 'client key' }, false],
    ['an administrator that does not ask for it', { key: 'administrator key', wantsUserData: false }, false],
    ['loopback, without keys', {}, true],
    ["an administrator's machine, without keys", { tool: '192.0.2.9:5000' }, true],
    ['any other machine, without keys', { tool: '192.0.2.50:5000' }, false],
  ])("for %s (%j) has users' data: %s", async (_, setting, hasData) => {
    const { log, report } = connected(setting);
    log('error', 'violation', violation);
    log('error', 'hostThrew', { message: 'no such key: secret' });
    const { events } = await report();
    expect(events.map((event) => JSON.stringify(event).includes('secret'))).toEqual([hasData, hasData]);
    expect(events[0]?.refusal).toMatchObject({ step: 5, code: 'STATE_MISMATCH' });
  });

  it('is never longer than its request, and a short request gets no reply', async () => {
    const { log, report, requests, replies, toNode } = connected();
    log('warn', 'unlocked', { message: 'x'.repeat(3 * pageBytes) });
    await report();
    const lengths = (all: readonly Uint8Array[]): number[] => all.map(({ length }) => length);
    expect(Math.max(...lengths(replies))).toBeGreaterThan(pageBytes);
    expect(Math.max(...lengths(replies))).toBeLessThanOrEqual(requests[0]?.length ?? 0);
    replies.length = 0;
    const request = { tag: 'request', nonce: 1, page: 0, run: 0, after: 0, wantsUserData: false } as const;
    toNode(encodeReportMessage({ ...request, padding: new Uint8Array(pageBytes - 1) }));
    toNode(encodeReportMessage({ ...request, page: 1, padding: new Uint8Array(pageBytes) }));
    expect(replies).toEqual([]);
  });

  it.each(['', '{', 'null', '{"state":{},"events":[]}'])('is not read from %j', (text) => {
    expect(parseReport(Buffer.from(text))).toBeUndefined();
  });
});

it('a node of an earlier release takes the request for none of its messages, and is recognized at once', async () => {
  vi.useFakeTimers();
  const { ask, requests } = connected({ isOld: true });
  expect(await ask()).toMatchObject({ tag: 'condition', condition: { birth: 7 } });
  const request = requests[0] ?? new Uint8Array();
  expect([bootstrapCodec.decode(request), advertisementCodec.decode(request)].map(E.isLeft)).toEqual([true, true]);
  expect(witnessMessageIn(request)).toBeUndefined();
});
