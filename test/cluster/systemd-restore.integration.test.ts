/**
 * The guide's restore for examples/deploy/ironkeel@.service. A private mount namespace imitates what systemd.exec(5)
 * specifies for `DynamicUser` and `StateDirectory`: a user without privileges, who can write only its own directory.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { end } from './durable-clusters.js';
import { OperatedCluster } from './operated-cluster.js';

const pathOf = (file: string): string => fileURLToPath(new URL(`../../${file}`, import.meta.url));
const find = (file: string, pattern: RegExp): string => pattern.exec(readFileSync(pathOf(file), 'utf8'))?.[1] ?? '';
const setting = (name: string): string =>
  find('examples/deploy/ironkeel@.service', new RegExp(`^${name}=(.*)$`, 'm')).replaceAll('%i', 'a');
const steps = find('docs/backup.md', /### Restore under systemd.*?```sh\n(.*?)```/s);

const uid = 61_234;
const asUser = `setpriv --reuid ${uid} --regid ${uid} --clear-groups --no-new-privs`;
const ironkeel = `'${process.execPath}' '${pathOf('bin/ironkeel.js')}'`;

/** `root` stands for /var/lib. */
const sandbox = (root: string, state: string): string => `
  cd ${root}
  [ $(stat -c %u private/${state}) = ${uid} ] || chown -R ${uid}:${uid} private/${state}
  mkdir -p $(dirname ${state}) view
  ln -sfn ${root}/private/${state} ${state}
  mount -t tmpfs -o mode=755 tmpfs view
  mkdir -p view/${state}
  mount --bind private/${state} view/${state}
  mount --rbind view private
  mount -o remount,bind,ro private
  cd ${state}
  exec ${asUser} "$@"`;

/** Tries the whole sandbox, because a container may allow a namespace but refuse a mount or another user. */
const canImitate = (): boolean => {
  const root = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  try {
    chmodSync(root, 0o755);
    mkdirSync(join(root, 'private/probe'), { recursive: true });
    const probe = ['sh', '-ec', `touch ${root}/probe/file; ${ironkeel} --version`];
    return spawnSync('unshare', ['--mount', 'sh', '-ec', sandbox(root, 'probe'), 'sh', ...probe]).status === 0;
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
};

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

describe.skipIf(!canImitate())('a restore as root (needs root and mount namespaces)', () => {
  it.runIf(isCampaign).for(['used', ...campaignOnly('new')])(
    "serves as the unit's user on a %s machine",
    async (machine) => {
      expect(setting('DynamicUser')).toBe('yes');
      const old = await new OperatedCluster(bench, 'old', 'ironrsm').list('a');
      const first = await old.start('a').serving();
      expect(await first.ask('SET', 'key', 'kept')).toBe('+OK');
      expect(await old.run('snapshot', 'save', join(bench.folder, 'backup'))).toMatchObject({ code: 0 });
      await first.kill();

      const cluster = await new OperatedCluster(bench, 'cluster', 'ironrsm').list('a');
      const root = bench.folder;
      const state = setting('StateDirectory');
      const local = (text: string): string => text.replace(/\/var\/lib|%S|\/etc\/ironkeel/g, root);
      const asRoot = (script: string) =>
        execFileSync('sh', ['-ec', local(script).replace(/^ironkeel/m, ironkeel)], { cwd: root, stdio: 'pipe' });
      const args = local(setting('ExecStart').replace(/ --key \S+| --metrics .*/g, ''))
        .split(' ')
        .slice(1);
      const start = () =>
        bench.startWith({ under: ['unshare', '--mount', 'sh', '-ec', sandbox(root, state), 'sh'] }, args);
      chmodSync(root, 0o755);
      if (machine === 'used') {
        mkdirSync(join(root, 'private', state), { recursive: true });
        chownSync(join(root, 'private', state), uid, uid);
        asRoot(steps.replace(/^chown.*/m, ''));
        expect(await start().ended).toMatchObject({ code: 2, stderr: expect.stringContaining(`${state}/data`) });
        asRoot(`mv private/${state}/data unreadable`);
      }
      asRoot(steps);
      const node = start();
      await node.printed('"event":"ready"');
      expect(await cluster.run('client', 'get', 'key')).toMatchObject({ stdout: 'kept\n' });
      await end([node], 'SIGTERM');
      expect(await node.ended).toMatchObject({ code: 0 });
    },
  );
});
