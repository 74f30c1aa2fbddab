/** A backup's download on simulated links. */
import { expect, it } from 'vitest';
import { defaultLink } from '../../src/checks/simulator/links/link.js';
import { SimulatedLinks } from '../../src/checks/simulator/links/simulated-links.js';
import { VirtualTime } from '../../src/checks/simulator/machine/virtual-time.js';
import { ChunkReader } from '../../src/operations/backup/chunk-reader.js';
import { chunkPages, pageBytes } from '../../src/operations/backup/copy-messages.js';
import { Random } from '../../src/platform/random.js';
import { endPoint } from '../../src/spec/endpoint.js';

const [node, client] = [endPoint('10.0.0.1:1'), endPoint('10.0.0.2:1')];
const file = Buffer.alloc(8_000_001, 'a pattern of 23 letters');

it.each([
  [{ rttMs: 30, mbit: 20 }, 4500],
  [{ rttMs: 150 }, 2500],
  [{ rttMs: 300 }, 5000],
  [{ rttMs: 30, lossPercent: 1 }, 15_000],
  [{ rttMs: 2, reorderPercent: 2 }, 1000],
])('copies 8 MB about once at %o, within %d simulated ms', (link, withinMs) => {
  const [time, copy] = [new VirtualTime(), Buffer.alloc(file.length)];
  const reader = new ChunkReader({ nowMs: () => time.nowMs, after: (ms, callback) => time.after(ms, callback) });
  const onArrival = new Map<Uint8Array, () => void>();
  const links = new SimulatedLinks({ ...defaultLink, ...link }, time, new Random(1), (d) => onArrival.get(d.bytes)?.());
  let isDone = false;
  const answer = (chunk: number): void => {
    for (let page = chunk * chunkPages; page < (chunk + 1) * chunkPages; page++) {
      const bytes = file.subarray(page * pageBytes, (page + 1) * pageBytes);
      onArrival.set(bytes, () => {
        isDone = reader.take(page, bytes);
      });
      links.send({ source: node, target: client, bytes });
    }
  };
  const request = (chunk: number): void => {
    const bytes = new Uint8Array(50);
    onArrival.set(bytes, () => answer(chunk));
    links.send({ source: client, target: node, bytes });
  };
  reader.start({ bytes: file.length, request, write: (chunk, position) => copy.set(chunk, position) });
  while (!isDone && time.nowMs < 60_000) time.runNext();
  expect(copy.equals(file)).toBe(true);
  expect(time.nowMs).toBeLessThan(withinMs);
  expect(links.wireBytes / file.length).toBeLessThan(1.3);
});
