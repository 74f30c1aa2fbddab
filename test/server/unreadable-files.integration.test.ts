/** A failing disk can recover, so `serve` exits with the code on which a supervisor restarts it. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Bench } from '../cli/command-line.js';

const bench = new Bench();
afterAll(() => bench.clean());

/** Linux answers a read at its start with EIO. */
const failing = '/proc/self/mem';

const flagsOf = {
  'a configuration': (file) => ['--config', file],
  'a certificate': (file) => ['--resp', '0', '--resp-cert', file, '--resp-key', file],
};

describe.runIf(existsSync(failing)).each(Object.entries(flagsOf))('serve with %s', (_, flags) => {
  const serve = async (file) => {
    const node = ['--config', await bench.cluster(1), '--node', 'a', '--in-memory', '--trace-dir', bench.folder];
    return bench.start('serve', ...node, ...flags(file)).ended;
  };

  it('exits with 3 if the disk fails', async () => {
    expect(await serve(failing)).toMatchObject({ code: 3, stderr: expect.stringContaining('(EIO)') });
  });

  it('exits with 2 if the file is missing, whatever its name', async () => {
    expect(await serve(join(bench.folder, '(EIO)'))).toMatchObject({ code: 2 });
  });
});
