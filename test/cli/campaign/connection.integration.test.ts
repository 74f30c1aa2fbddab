/** Reaching the server: credentials, TLS, and one sentence for each failure. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { nkeys } from '@nats-io/transport-node';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { releasePorts } from '../../../src/tools/processes/free-ports.js';
import { isCampaign } from '../../campaign-size.js';
import { Bench } from '../command-line.js';
import { describeWithNats, NatsServer } from './nats-server.js';
import { wrappedLock } from './wrapped-lock.js';

let bench: Bench;
let server: NatsServer | undefined;
beforeEach(() => {
  bench = new Bench();
  for (const name of Object.keys(process.env)) if (name.startsWith('NATS_')) vi.stubEnv(name, undefined);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await server?.kill();
  await bench.clean();
});

const start = async (configuration: string): Promise<string> => {
  server = await NatsServer.start(bench, configuration);
  return `127.0.0.1:${server.port}`;
};

/** The one line with which `campaign cancel` fails. */
const sentenceOf = async (...flags: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await bench.run('campaign', 'cancel', 'c', ...flags);
  expect([code, stdout, stderr]).toEqual([2, '', expect.stringMatching(/^ironkeel: [^\n]+\n$/)]);
  return stderr;
};

/** Only a client that has logged in and has opened the streams gets this far. */
const connected = 'There is no campaign "c"';
const refused = 'refused the credentials';

describe('without a server', () => {
  const closedPort = async (): Promise<string> => {
    const ports = await bench.ports(1);
    releasePorts(ports);
    return `127.0.0.1:${ports[0]}`;
  };

  it('a command says that none answers, and does not print the password', async () => {
    const address = await closedPort();
    expect(await sentenceOf('--server', `nats://ci:secret@${address}`)).toBe(
      `ironkeel: No NATS server answers at ${address} (connection refused), so start one with "nats-server -js" or correct --server.\n`,
    );
  });

  it('a command refuses files that it cannot use', async () => {
    const flags = ['--server', await closedPort()];
    const junk = bench.file('junk', 'junk');
    expect(await sentenceOf(...flags, '--creds', `${junk}.missing`)).toContain('cannot be read (ENOENT)');
    expect(await sentenceOf(...flags, '--creds', junk)).toContain('does not hold a user JWT');
    expect(await sentenceOf(...flags, '--nkey', junk)).toContain('does not hold a user');
  });

  it('the commands of examples/campaigns get as far as connecting', async () => {
    const example = (name: string): string =>
      readFileSync(new URL(`../../../examples/campaigns/${name}`, import.meta.url), 'utf8');
    const { args } = parse(example('kubernetes.yaml')).spec.template.spec.containers[0] as { args: string[] };
    const lines = [args.join(' '), ...(example('nightly.yml').match(/(?<=npx ironkeel ).*/g) ?? [])];
    const [module, address] = [wrappedLock(bench, 'lock.mjs'), await closedPort()];
    expect(lines).toHaveLength(5);
    for (const line of lines) {
      const here = line.replace('./system.ts', module).replace('"$CAMPAIGN"', 'c').replaceAll('reports', bench.folder);
      const { stderr } = await bench.run(...here.split(' '), '--server', address);
      expect(stderr, line).toContain(`No NATS server answers at ${address}`);
    }
  });

  it('a command says what to install if the NATS client is missing', async () => {
    const resolve = "(name, context, next) => next(name.replace(/^@nats-io\\//, '$&missing-'), context)";
    const loader = bench.file('loader.mjs', `(await import('node:module')).registerHooks({ resolve: ${resolve} });`);
    const words = ['campaign', 'cancel', 'c', '--server', await closedPort()];
    expect(await bench.startWith({ execArgv: ['--import', loader] }, words).ended).toMatchObject({
      code: 2,
      stderr:
        'ironkeel: Campaigns need the NATS client, so install it beside ironkeel: npm install @nats-io/transport-node@3.4 @nats-io/jetstream@3.4 @nats-io/kv@3.4 @nats-io/obj@3.4\n',
    });
  });
});

type KeyPair = ReturnType<typeof nkeys.createUser>;

const jwtOf = (issuer: KeyPair, subject: KeyPair, nats: object): string => {
  const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  const claims = { iss: issuer.getPublicKey(), sub: subject.getPublicKey(), iat: 1, nats: { ...nats, version: 2 } };
  const text = `${encoded({ typ: 'JWT', alg: 'ed25519-nkey' })}.${encoded(claims)}`;
  return `${text}.${Buffer.from(issuer.sign(Buffer.from(text))).toString('base64url')}`;
};

const seedOf = (pair: KeyPair): string => Buffer.from(pair.getSeed()).toString();

describeWithNats('a NATS server', () => {
  it('without JetStream is reported', async () => {
    expect(await sentenceOf('--server', await start(''))).toContain('has no JetStream');
  });

  it('takes a password, and a missing permission is reported', async () => {
    const address = await start(`jetstream: enabled
      authorization { users: [{ user: ci, password: "p@ss" }, { user: guest, password: x, permissions: { publish: "a" } }] }`);
    expect(await sentenceOf('--server', address)).toContain(refused);
    expect(await sentenceOf('--server', `nats://ci:wrong@${address}`)).toContain(refused);
    expect(await sentenceOf('--server', `nats://ci:p%40ss@${address}`)).toContain(connected);
    expect(await sentenceOf('--server', `nats://guest:x@${address}`)).toContain('denies this user access to $JS.API');
    vi.stubEnv('NATS_URL', address).stubEnv('NATS_USER', 'ci').stubEnv('NATS_PASSWORD', 'p@ss');
    expect(await sentenceOf()).toContain(connected);
  });

  it('takes a token, but not if TLS was asked for and the server has none', async () => {
    const address = await start('jetstream: enabled\nauthorization { token: secret }');
    vi.stubEnv('NATS_TOKEN', 'secret');
    expect(await sentenceOf('--server', address)).toContain(connected);
    expect(await sentenceOf('--server', `tls://${address}`)).toContain('TLS with the NATS server');
  });

  it.runIf(isCampaign)('that limits batches and requires sizes runs a campaign', async () => {
    await start(`jetstream { max_file_store: 30MB, limits { max_request_batch: 2 } }
      accounts { ci { jetstream { max_bytes_required: true }, users: [{ user: ci, password: x }] } }
      no_auth_user: ci`);
    await server?.succeed('submit walks two-phase-commit --runs 5 --random 2 --safety-only --name c');
    await server?.succeed('work c --jobs 1');
    expect((await server?.watch('c'))?.json).toMatchObject({ complete: true, results: 5 });
    expect((await server?.run('cancel c --stream-mib 100'))?.stderr).toContain('insufficient storage');
  });

  it.runIf(isCampaign)('takes an NKey', async () => {
    const [user, other] = [nkeys.createUser(), nkeys.createUser()];
    const address = await start(`jetstream: enabled\nauthorization { users: [{ nkey: ${user.getPublicKey()} }] }`);
    expect(await sentenceOf('--server', address, '--nkey', bench.file('a', `${seedOf(user)}\n`))).toContain(connected);
    expect(await sentenceOf('--server', address, '--nkey', bench.file('b', seedOf(other)))).toContain(refused);
  });

  it.runIf(isCampaign)('takes a credentials file', async () => {
    const operator = nkeys.createOperator();
    const [system, account, unknown] = [nkeys.createAccount(), nkeys.createAccount(), nkeys.createAccount()];
    const unlimited = { subs: -1, data: -1, payload: -1 };
    const accountLine = (pair: KeyPair, storage: object): string =>
      `${pair.getPublicKey()}: "${jwtOf(operator, pair, { type: 'account', limits: { ...unlimited, conn: -1, imports: -1, exports: -1, wildcards: true, ...storage } })}"`;
    const address = await start(`jetstream: enabled
      operator: "${jwtOf(operator, operator, { type: 'operator' })}"
      system_account: ${system.getPublicKey()}
      resolver: MEMORY
      resolver_preload: {
        ${accountLine(system, {})}
        ${accountLine(account, { mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 })}
      }`);
    const credsOf = (issuer: KeyPair): string => {
      const user = nkeys.createUser();
      const block = (name: string, text: string): string => `-----BEGIN ${name}-----\n${text}\n------END ${name}------`;
      const jwt = jwtOf(issuer, user, { type: 'user', ...unlimited });
      return bench.file('user.creds', `${block('NATS USER JWT', jwt)}\n\n${block('USER NKEY SEED', seedOf(user))}`);
    };
    expect(await sentenceOf('--server', address, '--creds', credsOf(account))).toContain(connected);
    expect(await sentenceOf('--server', address, '--creds', credsOf(unknown))).toContain(refused);
  });

  it.skipIf(spawnSync('openssl', ['version']).status !== 0)('and its client verify each other (openssl)', async () => {
    const certificateOf = (name: string): readonly [string, string] => {
      const [cert, key] = [join(bench.folder, `${name}.crt`), join(bench.folder, `${name}.key`)];
      const words = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1`;
      expect(spawnSync('openssl', [...words.split(' '), '-out', cert, '-keyout', key]).status).toBe(0);
      return [cert, key];
    };
    const [[serverCert, serverKey], [cert, key]] = [certificateOf('server'), certificateOf('client')];
    const address = await start(`jetstream: enabled
      tls { cert_file: "${serverCert}", key_file: "${serverKey}", ca_file: "${cert}", verify: true, timeout: 60 }`);
    const flags = ['--server', `tls://${address}`];
    const own = ['--tls-cert', cert, '--tls-key', key];
    expect(await sentenceOf(...flags, ...own, '--tls-ca', serverCert)).toContain(connected);
    expect(await sentenceOf(...flags, ...own, '--tls-ca', cert)).toContain('TLS with the NATS server');
    const list = ['--server', `tls://${address},tls://${address}`];
    expect(await sentenceOf(...list, ...own, '--tls-ca', serverCert)).toContain(connected);
    // The client notices this refusal only at its timeout, after 20 s.
    if (isCampaign) expect(await sentenceOf(...flags, '--tls-ca', serverCert)).toContain('--tls-cert');
  });
});
