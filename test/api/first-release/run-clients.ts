/** The client programs of the manual, and every command shape of `KvClient.all`. Arguments: a replica and a host. */
import assert from 'node:assert/strict';
import { E, endPoint, openClientSocket } from 'ironkeel';
import * as ironkv from 'ironkeel/systems/ironkv';
import { ClientPort, KvClient, RsmClient, rsmCodec } from 'ironkeel/systems/ironrsm';

const [replicas = [], hosts = []] = process.argv.slice(2).map((address) => [endPoint(address)]);
const right = <A>(result: E.Either<unknown, A>): A =>
  E.isRight(result) ? result.right : assert.fail(JSON.stringify(result.left));
const options = { timeoutMs: 60_000 };

const client = right(await RsmClient.open({ cluster: 'example', replicas }));
const kv = new KvClient(client);
right(await kv.set(Buffer.from('greeting'), Buffer.from('hello'), options));

const key = Buffer.from('k');
const replies = right(
  await kv.all(
    [
      { tag: 'set', key, value: Buffer.from('1') },
      { tag: 'incr', key },
      { tag: 'add', key, by: -5 },
      { tag: 'swap', key, value: Buffer.from('a') },
      { tag: 'incr', key },
      { tag: 'append', key, value: Buffer.from('b') },
      { tag: 'length', key },
      { tag: 'cas', key, old: Buffer.from('ab'), new: Buffer.from('c') },
      { tag: 'cas', key, old: null, new: Buffer.from('d') },
      { tag: 'setIf', key, value: Buffer.from('e'), when: 'absent' },
      { tag: 'setIf', key, value: Buffer.from('f'), when: 'present' },
      { tag: 'get', key },
      { tag: 'del', key },
      { tag: 'get', key },
    ],
    options,
  ),
);
assert.deepEqual(
  replies.map((reply) => {
    if (reply.tag === 'ok') return 'ok';
    if (reply.tag === 'error') return reply.error;
    if (reply.tag === 'value') return reply.value && Buffer.from(reply.value).toString();
    return reply.tag === 'done' ? reply.done : reply.tag === 'number' ? reply.number : reply.length;
  }),
  ['ok', 2, -3, '-3', 'NOT_AN_INTEGER', 2, 2, true, false, false, true, 'f', true, null],
);
await client.close();

const rsmOptions = { cluster: 'example', replicas };
const overTransport = new RsmClient(
  new ClientPort(right(await openClientSocket('ironrsm', rsmCodec, rsmOptions)), rsmOptions),
);
assert.equal(right(await new KvClient(overTransport).length(Buffer.from('greeting'), options)), 5);
await overTransport.close();

const kvOptions = { cluster: 'store', hosts };
const port = new ironkv.ClientPort(right(await openClientSocket('ironkv', ironkv.kvCodec, kvOptions)), kvOptions);
const stores = [right(await ironkv.KvStoreClient.open(kvOptions)), new ironkv.KvStoreClient(port)];
for (const [i, store] of stores.entries()) {
  assert.equal(right(await store.increment(Buffer.from('visits'), 1, options)), i + 1);
  await store.close();
}
