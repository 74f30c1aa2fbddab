/** Many events pass through a quota that holds a tenth of them. A campaign sends a million. */
import { expect, it } from 'vitest';
import { S } from '../../src/network/codec/fields.js';
import { isCampaign, sized } from '../campaign-size.js';
import { keptBytes } from '../kept-bytes.js';
import { Shop } from './shop.js';

const total = sized(10_000, 1_000_000);
const perWrite = 20;
const eventBytes = 195;

const burst = {
  apply: (count, _, { emit }) => {
    for (let i = 1; i <= perWrite; i++) emit('n', count + i);
    return [count + perWrite, 'ok'];
  },
};

it('memory and the size of a write stay flat, and a stopped consumer loses nothing', { timeout: 600_000 }, async () => {
  const quota = (total / 10) * eventBytes;
  const shop = new Shop({ init: 0, events: { n: S.nat }, requests: { burst } }, quota);
  let cursor = 0;
  const catchUp = async (): Promise<void> => {
    for (let page = await shop.events(cursor); page.length > 0; page = await shop.events(cursor)) {
      if (!page.every(({ id, value }) => id === ++cursor && value === id)) throw new Error(`a gap before ${cursor}`);
      await shop.move(cursor);
    }
  };
  const tenths = [];
  while (cursor < total) {
    const startCpu = process.cpuUsage();
    let patchBytes = 0;
    for (let write = 1; write <= total / 10 / perWrite; write++) {
      shop.node.log.length = 0;
      await shop.call('burst');
      patchBytes = Math.max(patchBytes, shop.node.log[0].value.length);
      if (write % 10 === 0) await catchUp();
    }
    const { user } = process.cpuUsage(startCpu);
    const kept = shop.node.store.events.entries.size;
    tenths.push({ patchBytes, kept, heapBytes: isCampaign ? keptBytes() : 0, cpuUsPerEvent: user / (total / 10) });
  }
  if (isCampaign) console.table(tenths);
  const [, , third] = tenths;
  for (const { patchBytes, kept, heapBytes } of tenths.slice(3)) {
    expect(patchBytes).toBeLessThan(1.15 * third.patchBytes);
    expect(kept).toBeLessThanOrEqual(total / 10);
    expect(heapBytes).toBeLessThanOrEqual(1.1 * third.heapBytes);
  }

  const { count, error } = await shop.fill(() => shop.call('burst'));
  expect(error.message).toContain(`"mail" has not passed ${count * perWrite} events`);
  await catchUp();
  expect([cursor, await shop.call('burst')]).toEqual([total + count * perWrite, 'ok']);
});
