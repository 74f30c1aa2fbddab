/** Real nodes whose code stores a Buffer, or catches the error of a write to its state in an imported helper. */
import { expect, it, onTestFinished } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { clusterOf } from './forms.js';

const notes = `import { S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';
import { quietly } from './quietly.mjs';
const api = service({ name: 'notes', init: { note: new Uint8Array(), count: 0 }, requests: {
  put: { args: { text: S.text(20) }, apply: (s, { text }) => [{ ...s, note: Buffer.from(text) }, 'ok'] },
  get: { returns: S.text(200), read: (s) => s.note.toString() },
  count: { apply: (s) => { quietly(() => s.count++); return [s, 'ok']; } },
} });`;

it.each([['api', 'system: ironrsm\napplication: '], ...campaignOnly(['raft(api)', 'system: '])])(
  'under %s, a restart changes no read, and a caught write fails its request',
  async (form, settings) => {
    const bench = new Bench();
    onTestFinished(() => bench.clean());
    bench.file('quietly.mjs', 'export const quietly = (work) => { try { work(); } catch {} };');
    const config = await bench.cluster(
      1,
      `${settings}${bench.file('notes.mjs', `${notes}\nexport default ${form};`)}\n`,
    );
    const places = ['--config', config, '--data-dir', `${bench.folder}/a`, '--trace-dir', bench.folder];
    const ask = async (...words: string[]) => {
      const { stdout, stderr } = await bench.run('client', '--config', config, '--timeout=60000', ...words);
      return stdout + stderr;
    };
    const node = bench.start('serve', '--node', 'a', ...places);
    await node.printed('"event":"ready"');
    expect(await ask('count')).toContain('in place');
    await ask('put', 'hi');
    const before = await ask('get');
    expect(before).toContain('104,105');
    await node.printed('IRONKEEL_BUFFER');
    node.child.kill('SIGTERM');
    await node.ended;
    await bench.start('serve', '--node', 'a', ...places).printed('"event":"ready"');
    expect(await ask('get')).toBe(before);
  },
);

it.runIf(isCampaign)(
  'a node whose code is unchanged does not blame an edit for a WAL that it cannot replay',
  async () => {
    const source = `export const api = service({ name: 'marks', init: 0, requests: {
  mark: { args: { n: S.nat }, apply: (_, { n }) => [n === 4711 ? process.pid : n, 'ok'] },
} });`;
    const { bench, config, dataOf, serve, kill, ask } = await clusterOf('raft', 1, '', source);
    await serve('a');
    expect([await ask('mark 4711'), await ask('mark 1')]).toEqual(['ok', 'ok']);
    await kill('a');
    const { stderr } = await bench.start('serve', '--node', 'a', '--config', config, '--data-dir', dataOf('a')).ended;
    expect(stderr).toMatch(/"mark.?" depends on something that a restart does not keep.*The code is unchanged/);
    expect(stderr).not.toContain('has changed');
  },
);
