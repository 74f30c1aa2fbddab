/** The import rules can fail: a small tree that breaks each of them, judged by the project's own rules. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const rules = join(root, '.dependency-cruiser.cjs');

interface Violation {
  readonly rule: { readonly name: string };
  readonly from: string;
  readonly to: string;
}

/** Runs the import check on a tree of files (path to contents); `rule: from -> to` of every violation. */
const cruise = (dir: string, files: Readonly<Record<string, string>>): readonly string[] => {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), text);
  }
  copyFileSync(join(root, 'tsconfig.json'), join(dir, 'tsconfig.json'));
  const cli = join(root, 'node_modules/dependency-cruiser/bin/dependency-cruiser.mjs');
  const folders = ['src', 'systems'];
  // The command's exit code is the number of errors.
  const { stdout: output } = spawnSync(
    process.execPath,
    [cli, '--config', rules, '--output-type', 'json', ...folders],
    {
      cwd: dir,
      encoding: 'utf8',
    },
  );
  const { summary } = JSON.parse(output) as { summary: { violations: readonly Violation[] } };
  return summary.violations.map(({ rule, from, to }) => `${rule.name}: ${from} -> ${to}`).sort();
};

const x = 'export const x = 1;\n';
const imports = (path: string): string => `import { x } from '${path}';\nexport const y = x;\n`;
const importsType = (path: string): string => `import type { T } from '${path}';\nexport type U = T;\n`;

const packages = {
  'package.json': JSON.stringify({
    name: 'small',
    type: 'module',
    dependencies: { 'io-ts': '1' },
    devDependencies: { tool: '1' },
    exports: {
      '.': { default: './dist/src/index.js' },
      './host': { default: './dist/src/host/index.js' },
      './tools': { default: './dist/src/tools/index.js' },
      './systems/*': { default: './dist/systems/*/index.js' },
      './systems/base/host': { default: './dist/systems/base/public/host.js' },
      './systems/base/protocol': { default: './dist/systems/base/public/protocol.js' },
      './systems/y/host': { default: './dist/systems/y/public/host.js' },
    },
  }),
  'dist/src/index.js': x,
  ...Object.fromEntries(
    ['vitest', '@nats-io/kv', 'fp-ts', 'tool'].flatMap((name) => [
      [`node_modules/${name}/package.json`, `{ "name": "${name}", "version": "1.0.0", "main": "index.js" }`],
      [`node_modules/${name}/index.js`, 'exports.x = 1;\n'],
    ]),
  ),
};

/** A system with per-layer entry points, and one that declares that it builds on it. */
const layered = {
  'systems/base/host.ts': x,
  'systems/base/protocol.ts': x,
  'systems/base/index.ts': "export { x } from './host.js';\nexport { x as z } from './protocol.js';\n",
  'systems/base/public/host.ts': "export { x } from '../host.js';\n",
  'systems/base/public/protocol.ts': "export { x } from '../protocol.js';\n",
  'systems/base/public/unlisted.ts': x,
  'systems/upper/builds-on.json': '["base"]',
};

const good = {
  ...packages,
  ...layered,
  'src/host/index.ts': x,
  'src/tools/index.ts': x,
  'systems/upper/host.ts': imports('../base/public/host.js'),
  'systems/upper/host/io.ts': imports('../../../src/host/index.js'),
  'systems/upper/protocol.ts': imports('../base/public/protocol.js'),
  'systems/upper/tools.ts': imports('../../src/tools/index.js'),
  'systems/upper/system.ts': "export const tools = () => import('./tools.js');\n",
  'systems/lock/messages.ts': imports('../../src/spec/value.js'),
  'src/spec/value.ts': x,
  'src/spec/prelude.ts': x,
  'src/protocol/protocol.ts': imports('../spec/value.js'),
  'src/network/io.ts': imports('../spec/value.js'),
  'src/host/loop.ts': `${imports('../network/io.js').replaceAll('x', 'y').replace('const y', 'const z')}`,
  'src/refinement/judge.ts': "export { y } from '../protocol/protocol.js';\nexport { z } from '../host/loop.js';\n",
  'src/cluster/registry/systems.ts': "export * from '../../../systems/a/refinement.js';\n",
  'src/vitest/index.ts': imports('vitest'),
  'systems/a/messages.ts': x,
  'systems/a/protocol.ts': imports('./messages.js'),
  'systems/a/protocol/step.ts': imports('../messages.js'),
  'systems/a/host.ts': imports('./messages.js'),
  'systems/a/host/queue.ts': imports('../messages.js'),
  'systems/a/refinement.ts': "export { y } from './host.js';\nexport { y as z } from './protocol.js';\n",
};

const folderNames = Object.keys(createRequire(import.meta.url)(join(root, 'scripts/source-folders.cjs')).folders);

/** A part of a folder, and something that the order of the folders alone would let it import. */
const partBreaches = [
  ['platform/text', 'spec'],
  ['network/ports', 'network'],
  ['node/bootstrap', 'node/storage'],
  ['node/storage', 'node'],
  ['checks/linearizability', 'refinement'],
  ['checks/explorer', 'checks/simulator'],
  ['checks/simulator', 'checks/explorer'],
  ['checks/plants', 'node'],
  ['checks/bootstrap', 'checks/simulator'],
  ['checks/audit', 'checks/explorer'],
  ['checks/counterexamples', 'checks/explorer'],
  ['checks/scenarios', 'checks/explorer'],
  ['checks/episodes', 'checks/explorer'],
  ['checks/suite', 'checks/explorer'],
  ['services/modules', 'services'],
  ['operations/config', 'operations/admin'],
  ['operations/admin', 'services'],
  ['operations/builds', 'operations/real-node'],
  ['operations/limiter', 'operations/real-node'],
  ['operations/backup', 'operations/real-node'],
  ['operations/real-node', 'checks/simulator'],
  ['define/compose', 'define/layers'],
  ['define/layers', 'define/transformers'],
  ['define/transformers', 'define/layers'],
  ['tools/status', 'checks/simulator'],
  ['tools/campaign', 'define/transformers'],
];

/** One file for each breach: what is said of it, its path, its text, and whom the rule names. */
const breaches = [
  ...folderNames
    .slice(0, -1)
    .map((folder, i) => [folder, folder === 'replication' ? 'tla' : folderNames[i + 1]])
    .map(([folder, later]) => [
      `${folder} imports ${later}, which comes after it`,
      `src/${folder}/later.ts`,
      imports(`../${later}/b.js`),
      `${folder}-imports-only-earlier-folders`,
    ]),
  ...[
    ['network', 'protocol'],
    ['host', 'protocol'],
    ['web', 'node'],
    ['client', 'refinement'],
    ['key-value', 'host'],
    ['redis', 'refinement'],
    ['tla', 'replication'],
    ['vitest', '../test'],
  ].map(([folder, other]) => [
    `${folder} imports ${other}, which it must not know`,
    `src/${folder}/other.ts`,
    imports(`../${other}/b.js`),
    `${folder}-imports-only-earlier-folders`,
  ]),
  [
    'a protocol imports a type of the network',
    'src/protocol/a.ts',
    importsType('../network/b.js'),
    'protocol-imports-only-earlier-folders',
  ],
  ['the main entry point imports a command', 'src/index.ts', imports('./cli/b.js'), 'index-imports-only-the-library'],
  ['a new folder has no place', 'src/new/a.ts', imports('../spec/b.js'), 'every-folder-has-a-place'],
  ...partBreaches.map(([part, other]) => [
    `${part} imports ${other}`,
    `src/${part}/a.ts`,
    imports(`../../${other}/b.js`),
    `${part.replace('/', '-')}-keeps-to-its-place`,
  ]),
  ['the TLA+ compiler imports a node', 'src/tla/a.ts', imports('../node/b.js'), 'tla-stands-on-the-model-checker'],
  ['a command always loads the TLA+ compiler', 'src/cli/tla.ts', imports('../tla/b.js'), 'tla-loads-on-use'],
  [
    'a resource imports the judge',
    'src/tla/mpcal/resources/x/host.ts',
    imports('../../../../refinement/b.js'),
    'host-knows-no-judge',
  ],
  ['a command always loads the etcd gateway', 'src/cli/etcd.ts', imports('../etcd/b.js'), 'etcd-loads-on-use'],
  ['replication imports the tools', 'src/replication/a.ts', imports('../tools/b.js'), 'replication-stands-on-define'],
  [
    'a shared replication host imports the spec',
    'src/replication/host/a.ts',
    imports('../spec.js'),
    'host-never-imports-what-judges-it',
  ],
  ['a suite imports a command', 'src/vitest/a.ts', imports('../cli/b.js'), 'vitest-uses-one-command-line'],
  ['a command names a system', 'src/cli/a.ts', imports('../../systems/x/messages.js'), 'src-names-no-system'],
  ['a system imports another', 'systems/x/a.ts', imports('../y/messages.js'), 'systems-import-what-they-declare'],
  ...(
    [
      ['a system imports an entry point of one that it does not declare', 'systems/x/c.ts', '../base/public/host.js'],
      ['a system that declares one base imports another', 'systems/upper/a.ts', '../y/public/host.js'],
      ['a system imports an internal file of its base', 'systems/upper/b.ts', '../base/host.js'],
      ['a system imports all layers of its base at once', 'systems/upper/c.ts', '../base/index.js'],
      [
        'a system imports a file of its base that the package does not export',
        'systems/upper/d.ts',
        '../base/public/unlisted.js',
      ],
    ] as const
  ).map(([what, path, to]) => [what, path, imports(to), 'systems-import-what-they-declare'] as const),
  [
    'a host imports the protocol of its base',
    'systems/upper/host.ts',
    imports('../base/public/protocol.js'),
    'host-never-imports-what-judges-it',
  ],
  [
    'the host entry point of a system reaches its protocol',
    'systems/y/public/host.ts',
    imports('../protocol.js'),
    'host-never-imports-what-judges-it',
  ],
  [
    'a protocol imports the host of its base',
    'systems/upper/protocol.ts',
    imports('../base/public/host.js'),
    'judge-never-imports-the-host',
  ],
  [
    'a shared replication protocol imports its host',
    'src/replication/protocol/a.ts',
    imports('../host/a.js'),
    'judge-never-imports-the-host',
  ],
  [
    'a shared replication host imports a judge',
    'src/replication/host/b.ts',
    imports('../../refinement/b.js'),
    'host-knows-no-judge',
  ],
  ['the harness names a system', 'src/tools/c.ts', imports('../../systems/x/messages.js'), 'src-names-no-system'],
  [
    'a new system imports an internal file',
    'systems/x/d.ts',
    imports('../../src/host/b.js'),
    'new-systems-use-entry-points',
  ],
  ['a host imports the package by its name', 'systems/x/host/c.ts', imports('small'), 'source-never-imports-the-build'],
  ['a system imports its tools eagerly', 'systems/x/system.ts', imports('./tools/tools.js'), 'tools-load-on-use'],
  ['a system imports its proofs eagerly', 'systems/x/core.ts', imports('./proof/link.js'), 'proofs-load-on-use'],
  ['a monitor imports a proof', 'systems/x/proof/monitor.ts', imports('./link.js'), 'monitors-load-no-compiler'],
  [
    'a client imports the harness',
    'systems/lock/client.ts',
    imports('../../src/tools/b.js'),
    'only-tools-use-the-harness',
  ],
  [
    'a system imports the command line',
    'systems/x/b.ts',
    imports('../../src/cli/b.js'),
    'systems-stand-below-the-command-line',
  ],
  ['a host imports its protocol', 'systems/x/host.ts', imports('./protocol.js'), 'host-never-imports-what-judges-it'],
  [
    'a host imports a type of its protocol',
    'systems/y/host.ts',
    importsType('./protocol.js'),
    'host-never-imports-what-judges-it',
  ],
  [
    'a file of a host imports the spec',
    'systems/x/host/a.ts',
    imports('../spec.js'),
    'host-never-imports-what-judges-it',
  ],
  [
    'a host reaches its invariants by way of a third file',
    'systems/z/host.ts',
    imports('./third.js'),
    'host-never-imports-what-judges-it',
  ],
  ['a host imports a judge', 'systems/x/host/b.ts', imports('../../../src/refinement/b.js'), 'host-knows-no-judge'],
  ['a protocol imports its host', 'systems/v/protocol/a.ts', imports('../host.js'), 'judge-never-imports-the-host'],
  ['an invariant reaches the host', 'systems/v/invariants.ts', imports('./host.js'), 'judge-never-imports-the-host'],
  ['two files import each other', 'src/cli/one.ts', `${imports('./two.js')}`, 'no-cycles'],
  ["two files import each other's types", 'src/cli/here.ts', importsType('./there.js'), 'no-cycles'],
  ['the package imports the test runner', 'src/cli/c.ts', imports('vitest'), 'package-loads-without-the-test-runner'],
  [
    'the package imports its own entry point for the test runner',
    'src/cli/g.ts',
    imports('../vitest/b.js'),
    'nothing-stands-on-the-test-runner',
  ],
  ['another file than the prelude imports fp-ts', 'src/cli/d.ts', imports('fp-ts'), 'prelude-alone-names-fp-ts'],
  ['a command imports the NATS client', 'src/cli/nats-a.ts', imports('@nats-io/kv'), 'only-the-queue-imports-nats'],
  [
    'a command always loads the queue',
    'src/cli/nats-b.ts',
    imports('../tools/campaign/nats/b.js'),
    'queue-loads-on-use',
  ],
  ['an import names no file', 'src/cli/e.ts', imports('./nowhere.js'), 'imports-resolve'],
  ['the package imports a development dependency', 'src/cli/f.ts', imports('tool'), 'package-lists-what-it-uses'],
] as const;

const targets = {
  ...layered,
  'systems/x/tools/tools.ts': x,
  'systems/x/proof/link.ts': x,
  ...Object.fromEntries(
    [...folderNames, ...partBreaches.map(([, other]) => other)].map((place) => [
      `src/${place}/b.ts`,
      `${x}export type T = number;\n`,
    ]),
  ),
  'test/b.ts': x,
  'src/replication/spec.ts': x,
  'src/tools/campaign/nats/b.ts': x,
  'src/cli/two.ts': `${imports('./one.js').replace('{ x }', '{ y as x }')}${x.replace(' x ', ' z ')}`,
  'src/cli/there.ts': importsType('./here.js').replace('{ T }', '{ U as T }'),
  ...Object.fromEntries(
    ['v', 'x', 'y', 'z'].flatMap((system) =>
      ['messages', 'protocol', 'spec', 'invariants'].map((door) => [
        `systems/${system}/${door}.ts`,
        `${x}export type T = number;\n`,
      ]),
    ),
  ),
  'systems/z/third.ts': imports('./invariants.js').replace('const y', 'const x1'),
  'systems/v/host.ts': x,
};

describe('the import rules', () => {
  let dir = '';
  let reported: readonly string[] = [];
  beforeAll(() => {
    dir = mkdtempSync(join(tmpdir(), 'ironkeel-imports-'));
    const broken = Object.fromEntries(breaches.map(([, path, text]) => [path, text]));
    reported = cruise(join(dir, 'bad'), { ...packages, ...targets, ...broken });
  });
  afterAll(() => rmSync(dir, { recursive: true, force: true }));

  it('pass a tree that keeps to the layers', () => {
    expect(cruise(join(dir, 'good'), good)).toEqual([]);
  });

  it.each(breaches)('report that %s', (_, path, __, rule) => {
    expect(reported.filter((line) => line.startsWith(`${rule}: ${path} -> `))).not.toEqual([]);
  });

  it('are each shown to fail', () => {
    const { forbidden } = createRequire(import.meta.url)(rules) as { forbidden: readonly { readonly name: string }[] };
    expect(new Set(breaches.map(([, , , rule]) => rule))).toEqual(new Set(forbidden.map(({ name }) => name)));
  });
});
