/**
 * The files of examples/deploy, without an engine for containers: each command of the Dockerfile and of compose.yaml
 * runs on this machine, in folders and at addresses of the test; systemd itself judges the unit.
 */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { userInfo } from 'node:os';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { type Ended, Outside } from './outside.js';

const deploy = fileURLToPath(new URL('../../examples/deploy/', import.meta.url));
const read = (name: string): string => readFileSync(join(deploy, name), 'utf8');

interface Composed {
  readonly services: Readonly<Record<string, { readonly command?: readonly string[] }>>;
}

const compose = parse(read('compose.yaml'), { merge: true }) as Composed;

/** What follows a word of the Dockerfile, for each line that begins with it. */
const linesOf = (word: string): readonly string[] =>
  read('Dockerfile')
    .split('\n')
    .flatMap((line) => (line.startsWith(`${word} `) ? [line.slice(word.length + 1)] : []));

const hasSystemd = await new Promise<boolean>((resolve) =>
  execFile('systemd-analyze', ['--version'], (error) => resolve(error === null)),
);

let outside: Outside;
let ports: readonly number[] = [];
let tcpPorts: readonly number[] = [];

/** Ports of the loopback interface on which nobody listens now. */
const freeTcpPorts = async (count: number): Promise<readonly number[]> => {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const free = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return free;
};
beforeAll(async () => {
  outside = await Outside.make();
  for (const folder of ['image', 'image/tmp']) mkdirSync(join(outside.folder, folder));
  ports = await freePorts(3);
  tcpPorts = await freeTcpPorts(6);
});
afterAll(() => {
  releasePorts(ports);
  outside.clean();
});

/** Runs a command of the image: its root and its user are the test's. */
const runIn = (line: string): Promise<Ended> => {
  const image = join(outside.folder, 'image');
  const here = line.replaceAll(/(?<= )\/(?=tmp\/|data\b)/g, `${image}/`).replaceAll('node:node', userInfo().username);
  return outside.run(`export npm_config_prefix=${image}/usr PATH="${image}/usr/bin:$PATH"; ${here}`, 'image');
};

describe('examples/deploy', () => {
  it('builds an image with the command and a data directory', { timeout: 300_000 }, async () => {
    for (const copied of linesOf('COPY')) {
      const [, to = ''] = copied.split(' ');
      copyFileSync(outside.packageFile, join(outside.folder, 'image', to, basename(outside.packageFile)));
    }
    for (const line of linesOf('RUN')) expect(await runIn(line)).toMatchObject({ code: 0 });
    const command = JSON.parse(linesOf('ENTRYPOINT')[0] ?? '').concat(JSON.parse(linesOf('CMD')[0] ?? '')) as string[];
    expect((await runIn(command.join(' '))).said).toContain('Run one node of a cluster');
    expect((await runIn('ls -d /data')).code).toBe(0);
  });

  it('composes three nodes that are healthy, serve clients of Redis, and stop', { timeout: 300_000 }, async () => {
    const bin = join(outside.folder, 'image', 'usr', 'bin', 'ironkeel');
    expect(await runIn(`${bin} config new my-cluster --compose`)).toMatchObject({ code: 0 });
    const generated = (name: string): string => readFileSync(join(outside.folder, 'image', name), 'utf8');
    const ids = ['a', 'b', 'c'];
    let file = generated('config/cluster.yaml');
    const lines = ids.map((id, i) => {
      const { command = [] } = compose.services[id] as Composed['services'][string];
      file = file.replace(`${id}:7001`, `localhost:${ports[i]}`);
      const [metrics, resp] = [tcpPorts[i], tcpPorts[3 + i]];
      return command
        .join(' ')
        .replaceAll('/etc/ironkeel', join(outside.folder, 'image', 'config'))
        .replaceAll('/run/secrets/ironkeel', join(outside.folder, 'image', 'secrets', id))
        .replace('/data/node', join(outside.folder, 'image', 'data', id))
        .replace('0.0.0.0:9464', `127.0.0.1:${metrics}`)
        .replace('0.0.0.0:6379', `127.0.0.1:${resp}`);
    });
    writeFileSync(join(outside.folder, 'image', 'config', 'cluster.yaml'), file);
    const healthcheck = linesOf('HEALTHCHECK')[0]?.replace(/^.* CMD /, '') ?? '';
    await outside.follow(
      [`${bin} init --config config/cluster.yaml --data-dir data/a`, ...lines.map((line) => `exec ${bin} ${line}`)],
      'image',
      async () => {
        for (const port of tcpPorts.slice(0, 3)) {
          const checked = healthcheck.replace('9464', String(port));
          expect(await runIn(checked)).toEqual({ code: 0, said: '' });
        }
        expect((await runIn(healthcheck.replace('9464', '1'))).code).toBe(1);
        const secured = { host: '127.0.0.1', password: generated('redis.password'), tls: { ca: generated('ca.pem') } };
        const writer = new Redis({ ...secured, port: tcpPorts[3] });
        const reader = new Redis({ ...secured, port: tcpPorts[4] });
        try {
          await vi.waitFor(() => writer.set('greeting', 'hello'), { timeout: 60_000 });
          expect(await reader.get('greeting')).toBe('hello');
        } finally {
          for (const client of [writer, reader]) client.disconnect();
        }
        expect((await runIn(`${bin} status --config config/cluster.yaml --key client.key`)).code).toBe(0);
      },
    );
  });

  it.skipIf(!hasSystemd)(`has a unit that systemd accepts${hasSystemd ? '' : ' (no systemd-analyze)'}`, async () => {
    const units = ['ironkeel@.service', 'ironkeel-backup.service', 'ironkeel-backup.timer'].map((name) => {
      const path = join(outside.folder, name.replace('@', '@a'));
      // The command's file must be there.
      writeFileSync(path, read(name).replace('/usr/local/bin/ironkeel', process.execPath));
      return path;
    });
    const verified = await outside.run(`systemd-analyze verify ${units.join(' ')}`);
    expect(verified).toEqual({ code: 0, said: '' });
  });
});
