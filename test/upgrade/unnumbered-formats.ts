/**
 * Samples of the formats whose version no file records: messages beside the protocol, formulas that decide what a log
 * executes to, and small files. New forms may be added beside them, but these must stay as they are.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PersistentMap, S, service, toPlain } from '../../src/index.js';
import { entryBytes } from '../../src/key-value/quota.js';
import { codecOf } from '../../src/network/codec/message-codec.js';
import { encodeRelayMessage } from '../../src/network/relay/relay-messages.js';
import { MemoryQuota } from '../../src/node/memory-quota.js';
import { refusedFile } from '../../src/node/storage/set-aside.js';
import { pageBytes } from '../../src/operations/admin/reports/report-messages.js';
import { formerNameSettings, formerNamesFile, writeFormerNames } from '../../src/operations/backup/former-names.js';
import { answerQuery } from '../../src/operations/builds/guard/exchange.js';
import { readKeyFile } from '../../src/operations/config/key-file.js';
import { writeIncarnation } from '../../src/operations/real-node/incarnation-file.js';
import { bytesOfValue } from '../../src/protocol/values/footprint.js';
import { adoptionCauses, resumed, storedOf, toAdopt, unstarted } from '../../src/refinement/monitor/history.js';
import { serviceApplication } from '../../src/replication/effects/application.js';
import { Peers } from '../../src/replication/effects/peers.js';
import { counter } from '../../src/replication/shared/applications/counter.js';
import { encodeWatchMessage, replyDigest } from '../../src/services/watch/messages.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { natMax } from '../../src/spec/nat.js';
import { lockMonitor } from '../../systems/lock/proof/monitor.js';
import { lockProtocol } from '../../systems/lock/protocol.js';
import type { Format } from './formats.js';

const [a, b] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')];
const bytes = Uint8Array.of(8, 9);
const hex = (message: Uint8Array): string => Buffer.from(message).toString('hex');
const json = (value: unknown): string => JSON.stringify(toPlain(value));

const args = { weight: S.float, label: S.union(S.nat, S.text(4)), note: S.optional(S.text(4)) };
const add = { args, apply: (items, item) => [[...items, item], 'ok'] };
const later = {
  timed: true,
  apply: (items, _args, { schedule }) => [items, schedule('key', 50, { tag: 'add', weight: 1, label: 2 }) ?? 'ok'],
};
const first = service({ name: 'sample', init: [], requests: { add, later } });
const second = service({
  name: 'sample',
  init: [],
  upgrade: { from: first },
  requests: { later, add: { ...add, args: { ...args, count: S.optional(S.nat, 3) } } },
});

/** A log of protocol version 4, with a timer, a switch of versions and an overflow. */
const managedService = () => {
  const app = serviceApplication(second);
  let state = app.upgraded(app.initial, 4);
  const send = (line: string): string => {
    const applied = app.apply(state, Buffer.from(line), 100);
    state = applied.state;
    return `${line} -> ${Buffer.from(applied.reply)}`;
  };
  const named = 'add@2 {"weight":-0.25,"label":"x","count":4}';
  const log = ['add 0.5 7', 'add 1e21 x hi', 'add x 1', 'later', named].map(send);
  state = app.command(state, { command: 'switch', values: [2, 0] }, 100);
  state = app.command(state, { command: 'fail', values: [77] }, 100);
  log.push(send(named), send('add 2 2'));
  const { encode } = codecOf(first.messages);
  return {
    log: log.join('\n'),
    state: json(state),
    fired: json(app.expiry.sweep(state, 200)),
    piece: hex(app.piece(state, null, 4096).bytes),
    messages: [{ label: 7 }, { label: 'x', note: 'hi' }]
      .map((rest) => hex(encode({ tag: 'add', seqno: 1, weight: 0.5, ...rest })))
      .join('\n'),
  };
};

const cluster = { members: [a, b], leader: { view: '1', address: a } };

/** What a leader with a limit of 1 MiB sends and offers, if the store holds 3 MiB. */
const quotaRound = (isDefault: boolean): string => {
  const lines: string[] = [];
  new MemoryQuota({
    me: a,
    birth: 5,
    limit: { bytes: 2 ** 20, isDefault },
    health: () => ({ ...cluster, memory: { limitBytes: natMax, usedBytes: 3 * 2 ** 20 } }),
    send: (_target, message) => lines.push(`sends ${hex(message)}`),
    offer: (limitBytes) => lines.push(`offers ${limitBytes}`),
  }).tick();
  return lines.join('\n');
};

const quotas = () => ({
  store: String(entryBytes('key', 'value')),
  service: [null, true, 1.5, 255n, 'abc', 'ab€', bytes, [1, []], { field: 1 }, PersistentMap.of([['key', 1]])]
    .map((value) => `${json(value)} ${bytesOfValue(value)}`)
    .join('\n'),
  'fixed limit': quotaRound(false),
  'default limit': quotaRound(true),
});

const announcement = (): string => {
  const sent: Uint8Array[] = [];
  const limiter = { lastCrash: { call: { key: 'key', name: 'name' }, cause: 'memory' } };
  const ports = { me: a, birth: 5, build: { id: 6 }, limiter, sendAside: (_target, message) => sent.push(message) };
  new Peers(ports, () => undefined).tick([b], true);
  return hex(sent[0]);
};

/** Requests as 0.4.0 sends them, without the bytes of their padding. */
const codeQueries = ['9600c404636f6465cb433d8bd42dafd85a0000c503e8', '9600c404636f6465cb433539f0e6b5056c0001c503e8'];

const codeAnswers = (): string => {
  const sent: string[] = [];
  const transport = { sendAside: (_target, message) => sent.push(hex(message)) };
  for (const head of codeQueries) {
    const request = Buffer.concat([Buffer.from(head, 'hex'), Buffer.alloc(pageBytes)]);
    answerQuery(transport, a, request, (topic) => Buffer.from(topic));
  }
  return sent.join('\n');
};

const encoded = (encode, messages): string => messages.map((one) => `${one.tag} ${hex(encode(one))}`).join('\n');

const controlMessages = () => ({
  evaluator: announcement(),
  code: codeAnswers(),
  watch: encoded(encodeWatchMessage, [
    { tag: 'subscribe', id: 1, part: 2, parts: 3, bytes },
    { tag: 'renew', ids: [1] },
    { tag: 'cancel', id: 1 },
    { tag: 'results', results: [{ id: 1, digest: replyDigest(bytes) }] },
    { tag: 'unknown', ids: [1] },
    { tag: 'full', id: 1 },
  ]),
  relay: encoded(encodeRelayMessage, [
    { tag: 'ping' },
    { tag: 'pong' },
    { tag: 'to', peer: a, payload: { tag: 'ping' } },
    { tag: 'from', peer: a, payload: { tag: 'pong' } },
    { tag: 'to', peer: a, payload: { tag: 'whole', bytes } },
    { tag: 'from', peer: a, payload: { tag: 'half', id: 2, index: 1, bytes } },
  ]),
});

const smallFiles = () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-formats-'));
  const textOf = (name: string): string => readFileSync(join(directory, name), 'utf8').trimEnd();
  try {
    writeFileSync(join(directory, 'a.key'), `${Buffer.alloc(32, 1).toString('base64')}\n`);
    writeIncarnation(join(directory, 'a.life'), { cluster: 'c', node: 'a', birth: 1, life: 2, since: 'date' });
    const terms = formerNameSettings(['oldest']);
    writeFormerNames(directory, [{ cluster: 'old', terms }]);
    return {
      'public key of a key file': hex(readKeyFile(join(directory, 'a.key')).right.publicKey),
      '.life': textOf('a.life'),
      [formerNamesFile]: `${textOf(formerNamesFile)}\n${json(terms)}`,
    };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
};

/** The field `monitor` of a checkpoint's header. The digest of the module is the version of `variables`. */
const storedMonitors = () => {
  const link = { ...lockMonitor, module: { ...lockMonitor.module, digest: 'digest' } };
  const constants = { nodes: [a, b], parameters: { holdMs: 1, resendMs: 1 } };
  const node = { constants, me: a, state: lockProtocol.init(constants, a) };
  const { variables: _, ...adopted } = storedOf(resumed(link, node, toAdopt('restored', 7), { start: 2, step: 3 }));
  return {
    running: JSON.stringify(adopted),
    unstarted: JSON.stringify(unstarted(link, 7)),
    'to adopt': JSON.stringify(toAdopt('refused', 7)),
    causes: Object.keys(adoptionCauses).join(' '),
    mark: refusedFile,
  };
};

const counterForms = () => ({ reply: hex(counter.apply(256).reply), piece: hex(counter.piece(257, null, 64).bytes) });

export const unnumberedFormats = (): readonly Format[] =>
  Object.entries({
    'managed-service': managedService(),
    quotas: quotas(),
    'control-messages': controlMessages(),
    'small-files': smallFiles(),
    counter: counterForms(),
    monitor: storedMonitors(),
  }).map(([name, parts]) => ({
    name: `unnumbered-${name}`,
    version: 1,
    versionIn: 'no file records it, so add a new form beside the old one instead',
    parts,
  }));
