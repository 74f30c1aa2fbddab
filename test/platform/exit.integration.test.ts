/** Node can deadlock in `process.exit` if a compiler thread waits for a collection, so a command collects first. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const bin = fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url));

it.each([
  [40, 1],
  [0, 0],
])('a command that holds %i MiB forces %i collections as it exits', (mebibytes, count) => {
  const holds = `data:text/javascript,globalThis.held = Array.from({ length: ${mebibytes} }, () => Array(2 ** 17).fill(0))`;
  const args = ['--trace-gc', '--import', holds, bin, 'status', '--help'];
  const { status, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 });
  expect(status).toBe(0);
  expect(stdout.match(/Mark-Compact.* testing/g) ?? []).toHaveLength(count);
});
