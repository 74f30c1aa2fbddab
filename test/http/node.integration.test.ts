/** The HTTP port of a real node, as `config new` and `credential` set it up, with curl and Python as its clients. */
import { execFile, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { SecuredNode } from '../server/secured-node.js';
import { bearer, call, openStream } from './client.js';

const application = ['--application', fileURLToPath(new URL('shop.mjs', import.meta.url))];
const run = async (...words: string[]): Promise<string> => (await promisify(execFile)(words[0], words.slice(1))).stdout;
const hasClients = ['curl', 'python3'].every((program) => spawnSync(program, ['--version']).status === 0);

const python = `
import json, ssl, sys, urllib.error, urllib.request
url, ca, token = sys.argv[1:]
def send(path, body=None, **headers):
    headers |= {'Authorization': 'Bearer ' + token, 'Content-Type': 'application/json'}
    request = urllib.request.Request(url + path, body and json.dumps(body).encode(), headers)
    try:
        return urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca))
    except urllib.error.HTTPError as error:
        return error
print(json.load(send('/requests/buy', {'count': 2})), json.load(send('/requests/buy', {'count': 5000}))['details'])
print(send('/requests/annotate', {'note': 'x' * 5_000_000}).status)
for line in send('/events?after=1', Accept='text/event-stream'):
    if line.startswith(b'data: '):
        sys.exit(print(json.loads(line[6:])['value']))`;

it.skipIf(!hasClients)('a secured node serves curl and Python, and a reload rotates and revokes tokens', async () => {
  const node = new SecuredNode();
  await node.generate(...application);
  await node.credential('add token mailer --requests mail,me');
  const url = `https://127.0.0.1:${await node.serve('http')}`;
  expect(node.log).toContain('The HTTP port admits 2 tokens.');
  const as = (file: string) => ({ ...bearer(node.read(file)), ca: node.read('ca.pem') });
  const curl = [
    'curl',
    '-s',
    '--cacert',
    node.at('ca.pem'),
    '-H',
    `Authorization: Bearer ${node.read('client.token')}`,
  ];
  const buy = [...curl, `${url}/requests/buy`, '-H', 'Idempotency-Key: "a"', '--json', '{"count":1}'];
  expect([await run(...buy), await run(...buy)]).toEqual(Array(2).fill('{"result":999}'));
  expect(await run('python3', '-c', python, url, node.at('ca.pem'), node.read('client.token'))).toBe(
    "{'result': 997} {'left': '997'}\n413\n{'count': 2, 'to': 'client'}\n",
  );

  const events = await openStream(`${url}/events`, as('mailer.token'));
  await (await openStream(`${url}/watch/me`, as('mailer.token'))).reaches({ result: 'mailer' });
  const stock = await openStream(`${url}/watch/stock`, as('client.token'));
  await node.change('renew token client');
  expect((await call(`${url}/requests/buy`, { count: 7 }, as('client.token'))).status).toBe(200);
  await Promise.all([stock.reaches({ result: 990 }), events.reaches({ id: 3 })]);
  await node.credential('retire token client');
  await node.change('revoke token mailer');
  for (const stream of [stock, events]) expect(await stream.ended).toMatchObject({ status: 401 });
  expect((await call(`${url}/requests/stock`, undefined, as('previous/client.token'))).status).toBe(401);
  expect((await call(`${url}/requests/stock`, undefined, as('client.token'))).status).toBe(200);
  node.bench.file('cluster.yaml', node.read('cluster.yaml').replace(/^tokens:.*\n/m, ''));
  expect(await node.reload()).toContain('turns tokens on or off');
});

it('a node refuses an HTTP port that would be open to others, and a wrong setting', async () => {
  const node = new SecuredNode();
  const config = await node.bench.cluster(1, `system: ironrsm\napplication: ${application[1]}\n`);
  const refusal = async (...flags: string[]) =>
    (await node.bench.run('serve', '--config', config, '--node', 'a', '--in-memory', ...flags)).stderr;
  expect(await refusal('--http', '0.0.0.0:0')).toContain('has no tokens, and 0.0.0.0 is not a loopback address');
  expect(await refusal('--http', '0', '--http-origin', '*')).toContain('takes origins such as');
  await node.credential('add token web --only read');
  expect(await refusal('--http', '0.0.0.0:0')).toContain('The HTTP port has no TLS');
  const listed = await node.bench.run('credential', 'list', '--config', config);
  expect(listed.stdout).toMatch(/token +web +only read/);
  const unknown = await node.bench.run('credential', 'add', 'token', 'x', '--requests', 'restock', '--config', config);
  expect(unknown.stderr).toContain('no request or consumer "restock"');
  const text = node.read('cluster.yaml');
  node.bench.file('cluster.yaml', `${text}http: { origins: ["https://shop.example/"] }\n`);
  expect(await refusal()).toContain('http.origins[0] must be an origin');
  node.bench.file('cluster.yaml', text.replace(/web: (\{.*?\})/, 'web: $1, other: $1'));
  expect(await refusal()).toContain('tokens.other has the same token as tokens.web');
  await node.bench.cluster(1);
  expect(await refusal('--http', '0')).toContain('--http requires a service');
});

it('config new gives the containers of a service their port, and the module its place in the image', async () => {
  const node = new SecuredNode();
  for (const platform of ['compose', 'kubernetes']) {
    const words = ['config', 'new', 'shop', `--${platform}`, '--dir', node.at(platform), ...application];
    expect((await node.bench.run(...words)).stdout).toContain(':8443/openapi.json --cacert ca.pem');
  }
  expect(parse(node.read('compose/config/cluster.yaml')).application).toBe('/app/test/http/shop.mjs');
  expect(parse(node.read('compose/compose.yaml')).services.b).toMatchObject({
    command: expect.arrayContaining(['--http=0.0.0.0:8443', '--http-cert=/run/secrets/ironkeel/b-cert.pem']),
    ports: ['127.0.0.1:8444:8443', expect.anything()],
  });
  expect(node.read('kubernetes/kubernetes.yaml')).toContain('--http=0.0.0.0:8443');
  const secrets = parseAllDocuments(node.read('kubernetes/kubernetes-secrets.yaml'));
  expect(Object.keys(secrets.at(-1).toJS().stringData)).toEqual(['ca.pem', 'client.token']);
  const added = await node.bench.run(
    'credential',
    'add',
    'token',
    'web',
    '--requests',
    'buy',
    '--config',
    node.at('kubernetes/cluster.yaml'),
  );
  expect(added).toMatchObject({ code: 0, stderr: '' });
  const ignored = readFileSync('examples/deploy/service.Dockerfile.dockerignore', 'utf8');
  for (const secret of node.read('kubernetes/.gitignore').match(/^\/.*/gm))
    expect(ignored).toContain(`**${secret.replace('*-key', '*')}\n`);
});
