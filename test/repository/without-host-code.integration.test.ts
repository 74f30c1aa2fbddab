/** Nodes can be judged, and run by their protocol, where no host code is. This looks at the built package. */
import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

/** Module hooks by which no file of the host can be loaded. */
const hooks = `export const load = (url, context, next) => {
  if (/systems.iron(kv|rsm).host/.test(url)) throw new Error('host code is loaded');
  return next(url, context);
};`;

const program = `import { register } from 'node:module';
register(${JSON.stringify(`data:text/javascript,${encodeURIComponent(hooks)}`)});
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
