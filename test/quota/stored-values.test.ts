/** A stored value keeps no overwritten values alive, because the quota would not count them. */
import { expect, it } from 'vitest';
import { BytesMap } from '../../src/protocol/maps/bytes-map.js';
import { kv, operationCodec } from '../../src/replication/shared/applications/kv.js';
import { LocalStore } from '../etcd/local-store.js';

it.each([257, 1024])('gives a written value of %i bytes its own buffer', (bytes) => {
  const set = operationCodec.encode({ tag: 'set', key: Buffer.from('k'), value: Buffer.alloc(bytes), when: 'always' });
  const batch = Buffer.concat([set], 65_536);
  const { values } = kv.apply(kv.initial, batch.subarray(0, set.length), 0).state;
  expect(BytesMap.borrowed(values).get('k')?.buffer.byteLength).toBe(bytes);
  const store = new LocalStore();
  store.put('k', bytes);
  expect(store.state.live.get('k')?.value.buffer.byteLength).toBe(bytes);
});
