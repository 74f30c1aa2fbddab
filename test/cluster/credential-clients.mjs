/** The clients of credentials.campaign.test.ts, on a machine of their own. They read the current directory. */
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import { Etcd3 } from 'etcd3';
import { Redis } from 'ioredis';
import { connect } from '../../dist/src/index.js';

const hosts = ['db1', 'db2', 'db3'];
const read = (name) => readFileSync(name);

/** Each write returns how many writes its key has seen. */
const clients = {
  ioredis: () => {
    const password = String(read('redis.password'));
    const tls = { ca: read('ca.pem') };
    const redis = new Redis({
      name: 'shop',
      sentinels: hosts.map((host) => ({ host, port: 6379 })),
      sentinelPassword: password,
      sentinelTLS: tls,
      enableTLSForSentinelMode: true,
      password,
      tls,
      // A lost connection must show as a failed write.
      maxRetriesPerRequest: 0,
    });
    return { write: () => redis.incr('ioredis'), close: () => redis.disconnect() };
  },
  library: async () => {
    const client = await connect('cluster.yaml', { keyFile: 'client.key' });
    return { write: () => client.call('incr', 'library'), close: () => client.close() };
  },
  etcd: () => {
    const credentials = {
      rootCertificate: read('ca.pem'),
      privateKey: read('client-key.pem'),
      certChain: read('client-cert.pem'),
    };
    const grpcOptions = { 'grpc.enable_http_proxy': 0, 'grpc.use_local_subchannel_pool': 1 };
    const etcd = new Etcd3({ hosts: hosts.map((host) => `https://${host}:2379`), credentials, grpcOptions });
    const write = async () => Number((await etcd.put('etcd').value('x').getPrevious()).version ?? 0) + 1;
    return { write, close: () => etcd.close() };
  },
};

let generation = 0;
const writers = Object.fromEntries(process.argv.slice(2).map((name) => [name, { writes: 0, failures: [] }]));

for (const [name, writer] of Object.entries(writers))
  void (async () => {
    for (;;) {
      const opened = generation;
      const client = await clients[name]();
      while (opened === generation) {
        const count = await client.write().catch(String);
        if (count !== ++writer.writes) writer.failures.push(`write ${writer.writes}: ${count}`);
        await sleep(10);
      }
      await client.close();
    }
  })();

/** Waits until every client has written again. */
const progress = async () => {
  for (const writer of Object.values(writers))
    for (const target = writer.writes + 5; writer.writes < target;) await sleep(10);
  return writers;
};

const onEachNode = (accepts) => Promise.all(hosts.map((host) => accepts(host).catch(() => false)));

/** The probes return whether each node accepts a credential. */
const commands = {
  progress,
  reconnect: () => {
    generation++;
    return progress();
  },
  resp: ({ password = 'redis.password', ca = 'ca.pem' }) =>
    onEachNode(async (host) => {
      const socket = connectTls({ host, port: 6379, ca: read(ca) });
      socket.write(`AUTH ${read(password)}\r\nPING\r\nQUIT\r\n`);
      return (await socket.toArray()).join('').includes('PONG');
    }),
  etcd: ({ name = 'client', ca = 'ca.pem' }) =>
    onEachNode((host) => {
      const { promise, resolve, reject } = Promise.withResolvers();
      const files = { ca: read(ca), cert: read(`${name}-cert.pem`), key: read(`${name}-key.pem`) };
      request({ host, port: 2379, path: '/v3/kv/range', method: 'POST', agent: false, ...files })
        .on('response', (response) => resolve(response.resume().statusCode === 200))
        .on('error', reject)
        .end('{"key":"YQ=="}');
      return promise;
    }),
  udp: async ({ key = 'client.key', config = 'cluster.yaml' }) => {
    const client = await connect(config, { keyFile: key, timeoutMs: 2000 });
    const replies = await client.call('status').finally(() => client.close());
    return Object.values(replies).map((reply) => reply !== null);
  },
  serials: ({ port }) =>
    onEachNode(async (host) => {
      const own = port === 2379 && { cert: read('client-cert.pem'), key: read('client-key.pem') };
      const socket = connectTls({ host, port, ca: read('ca.pem'), ...own });
      await new Promise((resolve, reject) => socket.on('secureConnect', resolve).on('error', reject));
      const { serialNumber } = socket.getPeerCertificate();
      socket.destroy();
      return serialNumber;
    }),
};

process.on('message', async ([command, options = {}]) => process.send(await commands[command](options)));
process.on('disconnect', () => process.exit());
