/** The Redis gateway over TLS. */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { sliceBytes } from '../../src/network/ports/sliced-writes.js';
import { gatewayTls } from '../../src/network/ports/tls.js';
import { RespPort } from '../../src/redis/server.js';
import { passwordHash } from '../../src/redis/users.js';
import { E } from '../../src/spec/prelude.js';
import { Bench, logLines, type Running } from '../cli/command-line.js';
import { type Issued, issue } from './certificates.js';

const bench = new Bench();
afterAll(() => bench.clean());

const authority = issue('authority');
const gateway = issue('gateway', authority);
const ca = bench.file('ca.pem', authority.cert);
const cert = bench.file('cert.pem', gateway.cert);
const key = bench.file('key.pem', gateway.key);
const hasCli = String(spawnSync('redis-cli', ['--help']).output).includes('--tls');

describe('a node with --resp-cert', () => {
  let node: Running;
  let port: number;
  beforeAll(async () => {
    const users = `users: { web: "${passwordHash(Buffer.from('sesame'))}" }\n`;
    const config = await bench.cluster(1, `system: ironrsm\napplication: kv\n${users}`);
    node = await bench.serve(
      config,
      'a',
      '--resp',
      '0',
      '--resp-cert',
      cert,
      '--resp-key',
      key,
      '--trust-network=nodes',
    );
    port = Number(/"resp":(\d+)/.exec(node.stderr)?.[1]);
  }, 60_000);

  const ioredis = (): Redis => {
    const redis = new Redis({
      host: '127.0.0.1',
      port,
      username: 'web',
      password: 'sesame',
      tls: { ca: authority.cert },
    });
    onTestFinished(() => redis.disconnect());
    return redis;
  };

  it('serves ioredis, with values of many TLS records', async () => {
    const redis = ioredis();
    const value = 'x'.repeat(200_000);
    expect(await redis.set('large', value)).toBe('OK');
    expect(await Promise.all([redis.get('large'), redis.incr('n')])).toEqual([value, 1]);
  });

  it.skipIf(!hasCli)('serves redis-cli', async () => {
    await ioredis().set('greeting', 'hello');
    const flags = ['-h', '127.0.0.1', '-p', String(port), '--tls', '--cacert', ca, '--user', 'web'];
    const env = { ...process.env, REDISCLI_AUTH: 'sesame' };
    expect((await promisify(execFile)('redis-cli', [...flags, 'get', 'greeting'], { env })).stdout).toBe('hello\n');
  });

  it('disconnects a client without TLS, and logs what to change', async () => {
    const socket = connect(port, '127.0.0.1').on('error', () => undefined);
    let received = '';
    socket.on('data', (data) => {
      received += String(data);
    });
    socket.write('AUTH web sesame\r\n');
    await new Promise((resolve) => socket.once('close', resolve));
    expect(received).not.toContain('OK');
    await node.printed('the client does not use TLS; pass --tls to redis-cli');
  });

  it('stops with 0 while one client is connected and another has not begun its handshake', async () => {
    const redis = ioredis().on('error', () => undefined);
    await redis.ping();
    const silent = connect(port, '127.0.0.1').on('error', () => undefined);
    await once(silent, 'connect');
    node.child.kill('SIGTERM');
    const { code, stderr } = await node.ended;
    silent.destroy();
    expect([code, logLines(stderr).at(-1)?.event]).toEqual([0, 'stopped']);
  });
});

describe.each([
  ['resp', 'kv'],
  ['etcd', 'etcd'],
])('the --%s port', (flag, application) => {
  it('keeps its certificate while the files do not match, and then serves the renewed one', async () => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    const write = (part: 'cert' | 'key', from: Issued): string => bench.file(`${flag}-${part}.pem`, from[part]);
    const config = await bench.cluster(1, `system: ironrsm\napplication: ${application}\n`);
    const files = [`--${flag}-cert`, write('cert', gateway), `--${flag}-key`, write('key', gateway)];
    const node = await bench.serve(config, 'a', `--${flag}`, '0', ...files);
    const port = Number(new RegExp(`"${flag}":(\\d+)`).exec(node.stderr)?.[1]);
    const served = async (): Promise<unknown> => {
      const socket = connectTls({ host: '127.0.0.1', port, ca: authority.cert });
      onTestFinished(() => void socket.destroy());
      await once(socket, 'secureConnect');
      return socket.getPeerCertificate().subject.CN;
    };
    const renewed = issue('renewed', authority);
    write('cert', renewed);
    node.child.kill('SIGHUP');
    await node.printed('"event":"reloaded"');
    expect(node.stderr).toMatch(/keeps its previous TLS files: the key .* does not belong/);
    expect(await served()).toBe('gateway');
    write('key', renewed);
    await node.printed('reloaded its TLS files');
    expect(await served()).toBe('renewed');
  });
});

describe('a port with TLS', () => {
  const open = async (connectionsMax: number) => {
    const failures: string[] = [];
    const files = {
      certificate: { flag: '--resp-cert', path: bench.file('port.pem', gateway.cert) },
      key: { flag: '--resp-key', path: bench.file('port.key', gateway.key) },
      clientAuthorities: { flag: '--resp-ca', path: bench.file('port.ca', authority.cert) },
    };
    const tls = gatewayTls(files, { advice: 'pass --tls' }, (reason) => failures.push(reason));
    if (E.isLeft(tls)) throw new Error(tls.left);
    const { handshake, renewal } = tls.right;
    const taken = await RespPort.take({ host: '127.0.0.1', port: 0 }, undefined, { handshake, connectionsMax });
    if (E.isLeft(taken)) throw new Error(taken.left);
    onTestFinished(() => taken.right.close());
    return { resp: taken.right, failures, renewal };
  };

  /** The reply to an ECHO, after which the client half-closes; empty if the gateway disconnects first. */
  const echo = (port: number, client?: Issued, text = 'x'): Promise<string> =>
    new Promise((resolve) => {
      let received = '';
      const identity = client && { cert: client.cert, key: client.key };
      const socket = connectTls({ host: '127.0.0.1', port, ca: authority.cert, ...identity });
      socket.on('error', () => undefined).on('close', () => resolve(received));
      socket.on('data', (data) => {
        received += String(data);
      });
      socket.end(`ECHO ${text}\r\n`);
    });

  it("accepts only clients with a certificate of --resp-ca's authority", async () => {
    const { resp, failures } = await open(10);
    expect(await echo(resp.port, issue('client', authority))).toBe('$1\r\nx\r\n');
    expect(await echo(resp.port)).toBe('');
    expect(await echo(resp.port, issue('client', issue('other')))).toBe('');
    await expect
      .poll(() => failures.toSorted(), { timeout: 30_000 })
      .toEqual(['the client sent no certificate', expect.stringContaining("the client's certificate was rejected")]);
    expect(resp.counts.connections).toBe(1);
  });

  it('encrypts a large reply in slices, because a connection keeps a buffer of its largest write', async () => {
    const { resp } = await open(10);
    const writes = vi.spyOn(TLSSocket.prototype, '_writeGeneric');
    onTestFinished(() => writes.mockRestore());
    const text = 'x'.repeat(1.5 * sliceBytes);
    expect(await echo(resp.port, issue('client', authority), text)).toBe(`$${text.length}\r\n${text}\r\n`);
    const ofServer = writes.mock.calls.filter((_, i) => writes.mock.contexts[i].server);
    expect(Math.max(...ofServer.map(([, data]) => data.length))).toBe(sliceBytes);
  });

  it('applies a new list of authorities once it has stopped changing', async () => {
    const { resp, renewal } = await open(10);
    const other = issue('other');
    bench.file('port.ca', other.cert);
    expect([await renewal.poll(), await renewal.poll(), await renewal.poll()]).toEqual([
      undefined,
      E.right(expect.any(String)),
      undefined,
    ]);
    expect(await echo(resp.port, issue('client', other))).toBe('$1\r\nx\r\n');
    expect([await echo(resp.port, issue('client', authority)), await echo(resp.port)]).toEqual(['', '']);
  });

  const next = issue('next', issue('untrusted'));
  it.each([
    ['an empty file', { ...next, cert: '' }, 'has no certificate'],
    ['half a certificate', { ...next, cert: next.cert.slice(0, 200) }, 'is damaged'],
    ['half a chain', { ...next, cert: next.cert + authority.cert.slice(0, 12) }, 'is cut short'],
    ['half a key', { ...next, key: next.key.slice(0, 100) }, 'has no valid private key'],
    ['an expired certificate', issue('next', authority, -1), 'is valid only from'],
  ])('keeps its files after a renewal with %s, and says why once', async (_, files, why) => {
    const { resp, renewal } = await open(10);
    bench.file('port.pem', files.cert);
    bench.file('port.key', files.key);
    expect([await renewal.poll(), await renewal.poll(), await renewal.poll()]).toEqual([
      undefined,
      E.left(expect.stringContaining(why)),
      undefined,
    ]);
    expect(await echo(resp.port, issue('client', authority))).toBe('$1\r\nx\r\n');
  });

  it('counts a connection against the limit from before its handshake until it closes', async () => {
    const { resp } = await open(1);
    const client = issue('client', authority);
    const silent = connect(resp.port, '127.0.0.1');
    await once(silent, 'connect');
    expect([await echo(resp.port, client), resp.counts.rejected]).toEqual(['', 1]);
    silent.resetAndDestroy();
    for (let i = 0; i < 2; i++)
      await expect.poll(() => echo(resp.port, client), { timeout: 30_000 }).toBe('$1\r\nx\r\n');
  });

  it('warns of an expired certificate, and still starts', () => {
    const expired = issue('gateway', authority, -1);
    const files = {
      certificate: { flag: '--resp-cert', path: bench.file('expired.pem', expired.cert) },
      key: { flag: '--resp-key', path: bench.file('expired.key', expired.key) },
    };
    expect(gatewayTls(files, { advice: 'pass --tls' }, () => undefined)).toMatchObject({
      right: { warning: expect.stringMatching(/expired\.pem \(--resp-cert\) is valid only from .* to /) },
    });
  });
});

describe('serve', () => {
  const encrypted = gateway.privateKey.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: 'x' });
  const pair = (certFile: string, keyFile: string): string[] => ['--resp-cert', certFile, '--resp-key', keyFile];

  it.each([
    [
      'a missing file',
      pair(join(bench.folder, 'none.pem'), key),
      /none\.pem \(--resp-cert\) cannot be read \(ENOENT\)/,
    ],
    ['swapped files', pair(key, cert), /key\.pem \(--resp-cert\) has no certificate/],
    [
      'a cut certificate',
      pair(bench.file('cut.pem', gateway.cert.slice(0, 200)), key),
      /certificate 1 in .* is damaged/,
    ],
    ['a key file without a key', pair(cert, cert), /cert\.pem \(--resp-key\) has no valid private key/],
    ['an encrypted key', pair(cert, bench.file('locked.pem', String(encrypted))), /needs a passphrase/],
    ['another key', pair(cert, bench.file('other.pem', authority.key)), /does not belong to the first certificate/],
    [
      'an empty list of authorities',
      [...pair(cert, key), '--resp-ca', bench.file('empty', ''), '--trust-network=nodes'],
      /--resp-ca\) has no/,
    ],
    ['a certificate alone', ['--resp-cert', cert], /--resp-cert requires --resp-key/],
    ['authorities alone', ['--resp-ca', ca], /--resp-ca requires --resp-cert/],
  ])('refuses %s', async (_, flags, message) => {
    const node = ['--config', await bench.cluster(1), '--node', 'a', '--in-memory', '--trace-dir', bench.folder];
    const ended = await bench.run('serve', ...node, '--resp', '0', ...flags);
    expect(ended).toMatchObject({ code: 2, stderr: expect.stringMatching(message) });
  });
});
