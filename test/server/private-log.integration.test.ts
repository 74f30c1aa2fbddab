/** A node's log says where a bug struck, and only private files have the stored data. */
import { readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { connect } from '../../src/index.js';
import { Bench, logLines } from '../cli/command-line.js';
import { beforeEffects } from '../service/releases.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const library = fileURLToPath(new URL('../../dist/src/index.js', import.meta.url));

const overBytes = (fastPath: string): string => `
  const apply = (state, request) => ({ state: { ...state, [Buffer.from(request)]: 'secret' }, reply: Buffer.from('ok') });
  export default { name: 'vault', version: 1, initial: {}, apply, applyMany: (state, requests) => { ${fastPath} } };`;

const throwingService = `
  import { S, service } from '${library}';
  export default service({ name: 'vault', init: 0, requests: {
    request: { args: { text: S.text(20) }, returns: S.nat, apply: (_, { text }) => { throw new RangeError('no\\n    at ' + text); } },
  } });`;

it.each([
  [
    'a wrong state',
    'violation',
    /STATE_MISMATCH\): in \w+/,
    overBytes("return { state, replies: requests.map(() => Buffer.from('ok')) };"),
  ],
  [
    'an exception of host code',
    'violation',
    /thrown at .*vault\.mjs:3/,
    overBytes('throw new Error(String(Buffer.from(requests[0])));'),
  ],
  [
    'an exception of a service',
    'requestFailed',
    /^request failed.*RangeError was thrown at .*vault\.mjs:4/,
    throwingService,
  ],
])('%s is logged with its place, and without keys or values', async (_, event, place, module) => {
  const config = await bench.cluster(1, `system: ironrsm\napplication: ${bench.file('vault.mjs', module)}\n`);
  const node = await bench.serve(
    config,
    'a',
    '--trace-dir',
    bench.folder,
    ...(event === 'violation' ? beforeEffects : []),
  );
  const connection = await connect(config, { timeoutMs: 30_000 });
  // Concurrent requests share a batch, which takes the fast path.
  for (let round = 0; round < 20 && !node.stderr.includes(`"event":"${event}"`); round++)
    await Promise.all(Array.from({ length: 40 }, (_, i) => connection.tryCall('request', `secret-${round}-${i}`)));
  await connection.close();
  await node.printed(`"event":"${event}"`);
  const line = logLines(node.stderr).find((one) => one.event === event);
  expect(line?.message).toMatch(place);
  // A difference in the state may show first in a digest.
  const data = /secret|the host has .+ and the protocol/;
  expect(node.stderr).not.toMatch(data);
  expect(readFileSync(String(line?.details), 'utf8')).toMatch(data);
  expect(statSync(String(line?.details)).mode & 0o777).toBe(0o600);
});
