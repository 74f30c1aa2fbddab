/** A command refuses a Node.js that is older than `engines` in package.json allows. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import manifest from '../../package.json' with { type: 'json' };

const bin = fileURLToPath(new URL('../../bin/ironkeel.js', import.meta.url));
const oldest = Number(manifest.engines.node.replace('>=', ''));

const runOn = (version: string) => {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  return spawnSync(process.execPath, ['--import', pretend, bin, '--version'], { encoding: 'utf8' });
};

it('a command exits with 2 on an older Node.js, and names the one to install', () => {
  expect(runOn(`${oldest - 1}.9.0`)).toMatchObject({
    status: 2,
    stdout: '',
    stderr: expect.stringContaining(`Node.js ${oldest} or later is required`),
  });
});

it.each([oldest, 100])('a command runs on Node.js %i', (major) => {
  expect(runOn(`${major}.0.0`)).toMatchObject({ status: 0, stdout: `${manifest.version}\n` });
});
