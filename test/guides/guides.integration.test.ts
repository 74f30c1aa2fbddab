/** The commands in the README and the operations guides work as printed. page-steps.ts describes the conventions. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { isInstalled } from '../etcd/processes.js';
import { type Step, stepsIn } from './page-steps.js';
import { follow } from './reader-shell.js';

const page = (path: string): readonly Step[] =>
  stepsIn(path, readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8'));
const guide = (name: string): readonly Step[] => page(`docs/guides/${name}.md`);
const localCluster = (): readonly Step[] =>
  guide('local-cluster').filter(({ heading }) => heading === 'Start the cluster');

/** Stands for `ironkeel new` and `npm install`. */
const monitoredProject: Step = {
  place: 'the template',
  heading: '',
  varies: false,
  command: `own=$(realpath node_modules/ironkeel)
cp $own/templates/monitored/* $own/templates/project/tsconfig.json . && rm system.test.ts
echo '{ "type": "module" }' >package.json
ln -s $own/node_modules/@types node_modules && ln -s $own/node_modules/.bin/tsc bin
cat >cluster.yaml <<'END_OF_FILE'
${readFileSync(new URL('../../templates/project/cluster.yaml', import.meta.url), 'utf8').replace('NAME', 'guide')}END_OF_FILE`,
};

const missing = ['redis-cli', 'curl', 'openssl'].filter(
  (program) => spawnSync(program, ['--version']).error !== undefined,
);

/** Guides that leave the members unchanged share one cluster, which saves starting it again. */
const sessions: Readonly<Record<string, () => readonly Step[]>> = {
  'the README': () => page('README.md'),
  'Lua scripts': () => [...localCluster(), ...page('docs/redis-scripts.md')],
  'running, observing, using and restoring a cluster': () => [
    ...['local-cluster', 'observe', 'client-library'].flatMap(guide),
    ...page('docs/configuration.md').filter(({ heading }) => heading === 'Change parameters'),
    ...['backup-and-restore', 'handle-a-violation', 'deploy', 'benchmark'].flatMap(guide),
  ],
  'checking a TLA+ spec': () => guide('check-a-tla-spec'),
  // test/proofs covers the section on liveness.
  'proving a protocol': () => [
    monitoredProject,
    ...guide('prove-a-protocol').filter(({ heading }) => heading !== 'Prove liveness'),
  ],
  'giving a protocol a monitor': () => [monitoredProject, ...guide('monitor-a-protocol')],
  'validating a trace': () => guide('validate-a-trace'),
  'checking PlusCal': () => [...page('docs/pluscal.md'), ...page('docs/modular-pluscal.md')],
  'using host names': () => guide('host-names'),
  'securing a cluster': () => guide('secure'),
  'changing credentials': () => guide('change-credentials'),
  'repairing and replacing a node': () => [
    ...localCluster(),
    ...guide('recover-from-disk-damage'),
    ...guide('replace-a-node'),
  ],
  "recovering a user's system": () => guide('recover-state'),
  'changing members': () => [...localCluster(), ...guide('change-members')],
  'evolving a service': () => guide('evolve-a-service'),
  'running IronKV': () => page('docs/ironkv.md'),
};

const leftToCampaigns: Readonly<Record<string, string>> = {
  'evolving a service': 'test/service/embedded',
  'Lua scripts': 'test/redis/lua',
  'repairing and replacing a node': 'test/cluster/disk-damage and test/cluster/lost-directory',
  "recovering a user's system": 'test/cluster/refusal-recovery',
  'running IronKV': 'test/cli/kv',
  'proving a protocol': 'test/proofs and test/guides/register',
  'giving a protocol a monitor': 'test/proofs/skeleton',
  'securing a cluster': 'test/cli/config-new',
  'changing credentials': 'test/cli/credential',
  'using host names': 'test/cluster/host-names',
  'changing members': 'test/cluster/member',
};

it.skipIf(!isInstalled('etcdctl'))('the manual has working commands for etcdctl and etcd3', async () => {
  expect(await follow(guide('use-etcd-clients'))).toEqual([]);
});

it.skipIf(!['etcd', 'etcdctl', 'redis-server', 'redis-cli'].every(isInstalled))(
  'the manual has working commands for moving data',
  async () => {
    expect(await follow(guide('move-data'))).toEqual([]);
  },
);

describe.skipIf(missing.length > 0)(`the manual${missing.map((program) => ` (no ${program})`).join('')}`, () => {
  it.for(Object.entries(sessions))(
    'has working commands for %s',
    { timeout: 300_000 },
    async ([name, stepsOf], { skip }) => {
      skip(!isCampaign && name in leftToCampaigns, `CI runs the same commands in ${leftToCampaigns[name]}.`);
      const steps = stepsOf();
      expect(steps.some(({ output }) => output !== undefined)).toBe(true);
      const problems = await follow(steps);
      expect(problems, problems.join('\n\n')).toHaveLength(0);
    },
  );
});

describe('following a page', () => {
  const block = (language: string, text: string, above = 'Text.'): string =>
    `${above}\n\`\`\`${language}\n${text}\n\`\`\`\n`;
  const problemsOf = (markdown: string, timeoutMs?: number): Promise<readonly string[]> =>
    follow(stepsIn('page.md', markdown), timeoutMs);

  it('saves files, keeps variables, and skips blocks that are marked', async () => {
    const markdown = [
      block('yaml', 'a: 1', 'Save this as `x.yaml`:'),
      block('sh', 'file=x.yaml'),
      block('sh', 'false', '<!-- not run: it would fail -->'),
      block('console', '$ cat $file\na: 1'),
    ];
    expect(await problemsOf(markdown.join('\n'))).toEqual([]);
  });

  it('reports different output, and ignores numbers only where the output varies', async () => {
    const varies = '<!-- output varies -->';
    expect(await problemsOf(block('console', '$ echo 2 keys\n1 keys'))).toEqual([expect.stringContaining('2 keys')]);
    expect(await problemsOf(block('console', '$ echo 2 keys\n1 keys', varies))).toEqual([]);
    expect(await problemsOf(block('console', '$ echo 2 locks\n1 keys', varies))).toHaveLength(1);
  });

  it('reports a command that fails or never ends', async () => {
    const failed = [expect.stringContaining('failed or timed out')];
    expect(await problemsOf(block('sh', 'false\ntrue'))).toEqual(failed);
    expect(await problemsOf(block('sh', 'sleep 600'), 200)).toEqual(failed);
  });

  it('refuses a block without a language', () => {
    expect(() => stepsIn('page.md', block('', 'ironkeel status'))).toThrow('give the block a language');
  });
});
