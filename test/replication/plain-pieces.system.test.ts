/** A user's state machine without `piece` and `join` on the engines. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { applicationApart } from '../../src/replication/applications.js';
import { piecesAreOfTheFold } from '../../src/replication/refinement/invariants/transfer.js';
import { digestOf } from '../../src/replication/shared/messages.js';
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

it.each([
  [[4, 5], 4, true],
  [[4, 5], 5, true],
  [[4, 4], 5, false],
  [[5, 5], 4, false],
])('with the versions %j since its state, a piece in version %i is valid: %s', (versions, used, isValid) => {
  const app = { piece: (_state, _after, _bytesMax, version) => ({ bytes: Uint8Array.of(version), next: null }) };
  const history = {
    configuration: { app, parameters: { pieceBytesMax: 1000 } },
    folds: [4, ...versions].map((version) => ({ membership: { version } })),
    sessionsAt: () => new Uint8Array(),
  };
  const bytes = Uint8Array.of(used);
  const at = { tag: 'app', after: null };
  const message = { tag: 'statePiece', opn: 1, at, bytes, next: null, digest: digestOf(bytes) };
  const cluster = { hosts: new Set(['a']), history, sent: { tagged: () => [{ source: 'a', message }] } };
  expect(E.isRight(piecesAreOfTheFold.check(cluster as never))).toBe(isValid);
});
