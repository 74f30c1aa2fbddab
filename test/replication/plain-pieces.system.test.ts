/** A user's state machine without `piece` and `join` on the engines. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { applicationApart } from '../../src/replication/applications.js';
import { E } from '../../src/spec/prelude.js';

it('sends its state whole below protocol version 5, and in bounded pieces from then on', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'list.mjs');
  writeFileSync(file, "export default { name: 'list', initial: [], apply: (state, reply) => ({ state, reply }) };");
  const loaded = await applicationApart(file, 'test');
  if (E.isLeft(loaded)) throw new Error(loaded.left);
  const state = Array.from({ length: 100 }, () => 'x'.repeat(100));
  expect(loaded.right.piece(state, null, 1000, 4)?.next).toBeNull();
  expect(loaded.right.piece(state, null, 1000, 5)?.bytes.length).toBeLessThan(1000);
});
