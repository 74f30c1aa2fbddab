/** Nodes can be judged, and run by their protocol, where no host code is. This looks at the built package. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

/** Imports a module under a hook by which no file of the host can be loaded. */
const program = `import { registerHooks } from 'node:module';
registerHooks({
  load: (url, context, next) => {
    if (/systems.iron(kv|rsm).host/.test(url)) throw new Error('host code is loaded');
    return next(url, context);
  },
});
await import(process.argv[1]);`;

const load = (file: string): string => {
  const { href } = new URL(`../../dist/systems/${file}`, import.meta.url);
  return spawnSync(process.execPath, ['--input-type=module', '-e', program, href], { encoding: 'utf8' }).stderr;
};

test.each([
  ['ironkv/refinement/nodes.js', 'ironkv/refinement/host.js'],
  ['ironrsm/nodes.js', 'ironrsm/refinement/host.js'],
])('%s loads no host code, which %s does', (nodes, hosts) => {
  expect(load(nodes)).toBe('');
  expect(load(hosts)).toContain('host code is loaded');
});
