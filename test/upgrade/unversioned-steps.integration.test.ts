/** A build that reads WAL versions up to 7 would replay a user's steps under other rules. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Bench } from '../cli/command-line.js';

const source = `import { actionsOf, defineSystem, protocolOf, S, service } from 'ironkeel';
const api = service({ name: 'notes', init: 0, requests: { put: { args: { bare: S.boolean }, apply: (n) => [n, 'ok'] } } });
const protocol = protocolOf('notes', (_, me) => ({ me, notes: {} }), {
  put: actionsOf().on('put', (s, { source, message: { seqno, bare } }) => ({
    state: { ...s, notes: bare ? Object.create(null) : {} },
    sends: [{ source: s.me, target: source, message: { tag: 'putReply', seqno, result: 'ok' } }],
  })),
});
export default defineSystem({ nodes: [1, 1], api, protocol, schema: api.messages, fixed: ['me'] });`;

it("a user's protocol needs WAL version 8", async () => {
  const bench = new Bench();
  onTestFinished(() => bench.clean());
  const config = await bench.cluster(1, `system: ${bench.file('notes.mjs', source)}\n`);
  const directory = join(bench.folder, 'a');
  const versionsAfter = async (signal: NodeJS.Signals, ...request: string[]): Promise<number[]> => {
    const node = bench.start('serve', '--config', config, '--node', 'a', '--data-dir', directory);
    await node.printed('"event":"ready"');
    if (request.length > 0) expect((await bench.run('client', '--config', config, ...request)).code).toBe(0);
    node.child.kill(signal);
    await node.ended;
    const files = readdirSync(directory).filter((name) => name.endsWith('.journal'));
    return files.map((name) => readFileSync(join(directory, name)).readUInt16BE(6));
  };
  expect(await versionsAfter('SIGKILL', 'put', 'false')).toEqual([8]);
});
