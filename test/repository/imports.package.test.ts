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
      './tools': { default: './dist/src/harness/index.js' },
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
  'src/harness/index.ts': x,
  'systems/upper/host.ts': imports('../base/public/host.js'),
  'systems/upper/host/io.ts': imports('../../../src/host/index.js'),
  'systems/upper/protocol.ts': imports('../base/public/protocol.js'),
  'systems/upper/tools.ts': imports('../../src/harness/index.js'),
  'systems/upper/system.ts': "export const tools = () => import('./tools.js');\n",
  'systems/lock/messages.ts': imports('../../src/spec/value.js'),
  'src/spec/value.ts': x,
  'src/spec/prelude.ts': x,
  'src/protocol/protocol.ts': imports('../spec/value.js'),
  'src/network/io.ts': imports('../spec/value.js'),
  'src/host/loop.ts': `${imports('../network/io.js').replaceAll('x', 'y').replace('const y', 'const z')}`,
  'src/refinement/judge.ts': "export { y } from '../protocol/protocol.js';\nexport { z } from '../host/loop.js';\n",
  'src/registry/systems.ts': "export * from '../../systems/a/refinement.js';\n",
  'src/vitest/index.ts': imports('vitest'),
  'systems/a/messages.ts': x,
  'systems/a/protocol.ts': imports('./messages.js'),
  'systems/a/protocol/step.ts': imports('../messages.js'),
  'systems/a/host.ts': imports('./messages.js'),
  'systems/a/host/queue.ts': imports('../messages.js'),
  'systems/a/refinement.ts': "export { y } from './host.js';\nexport { y as z } from './protocol.js';\n",
};

/** One file for each breach: what is said of it, its path, its text, and whom the rule names. */
const breaches = [
  ['the spec imports a protocol', 'src/spec/a.ts', imports('../protocol/b.js'), 'spec-stands-alone'],
  ['a protocol imports the network', 'src/protocol/a.ts', importsType('../network/b.js'), 'protocol-knows-spec'],
  ['the platform imports a protocol', 'src/platform/a.ts', imports('../protocol/b.js'), 'platform-stands-alone'],
  ['a text reader imports a protocol', 'src/text/a.ts', imports('../protocol/b.js'), 'text-stands-alone'],
  ['the network imports a host', 'src/network/a.ts', imports('../host/b.js'), 'network-knows-spec'],
  [
    'a client module imports a judge',
    'src/client/a.ts',
    imports('../refinement/b.js'),
    'client-knows-host-network-and-spec',
  ],
  ['a store imports the command line', 'src/storage/a.ts', imports('../cli/b.js'), 'storage-stands-on-the-judge'],
  ['a node imports the command line', 'src/node/a.ts', imports('../cli/b.js'), 'node-stands-on-storage'],
  ['the main loop imports a judge', 'src/host/a.ts', imports('../refinement/b.js'), 'host-knows-network-and-spec'],
  [
    'a judge imports the command line',
    'src/refinement/a.ts',
    imports('../cli/b.js'),
    'refinement-knows-what-it-judges',
  ],
  ...(
    [
      ['linearizability', 'linearizability-stands-alone', '../../refinement/b.js'],
      ['explorer', 'explorer-knows-the-judges', '../../cli/b.js'],
      ['plants', 'plants-know-the-judges', '../../cli/b.js'],
      ['simulator', 'simulator-knows-the-judges', '../../cli/b.js'],
      ['audit', 'audit-stands-on-the-simulator', '../../cli/b.js'],
      ['counterexamples', 'counterexamples-stands-on-the-simulator', '../../cli/b.js'],
      ['scenarios', 'scenarios-stand-on-counterexamples', '../../cli/b.js'],
      ['episodes', 'episodes-stands-on-the-simulator', '../../cli/b.js'],
      ['suite', 'suite-stands-on-the-simulator', '../../cli/b.js'],
    ] as const
  ).map(([room, rule, to]) => [`${room} looks up`, `src/checks/${room}/a.ts`, imports(to), rule] as const),
  ['bootstrap imports a command', 'src/bootstrap/a.ts', imports('../cli/b.js'), 'bootstrap-stands-on-the-judge'],
  [
    'a check of bootstrap imports a command',
    'src/bootstrap/checks/a.ts',
    imports('../../cli/b.js'),
    'checks-of-bootstrap-know-the-explorer',
  ],
  ['the TLA+ compiler imports a command', 'src/tla/a.ts', imports('../cli/b.js'), 'tla-stands-on-the-model-checker'],
  ['a command always loads the TLA+ compiler', 'src/cli/tla.ts', imports('../tla/b.js'), 'tla-loads-on-use'],
  ['the node compiler imports a command', 'src/mpcal/a.ts', imports('../cli/b.js'), 'mpcal-stands-on-system'],
  [
    'a resource imports the judge',
    'src/mpcal/resources/x/host.ts',
    imports('../../../refinement/b.js'),
    'host-knows-no-judge',
  ],
  ['the web server imports a command', 'src/web/a.ts', imports('../cli/b.js'), 'web-knows-the-judges'],
  ['the gateway imports a judge', 'src/redis/a.ts', imports('../refinement/b.js'), 'redis-stands-on-key-value'],
  ['shared port code imports the Redis gateway', 'src/ports/a.ts', imports('../redis/a.js'), 'ports-know-no-protocol'],
  [
    'a key-value module imports a host',
    'src/key-value/a.ts',
    imports('../host/b.js'),
    'key-value-knows-network-and-spec',
  ],
  ['a system imports a command', 'src/system/a.ts', imports('../cli/b.js'), 'system-stands-below-the-command-line'],
  ...[
    ['modules', '../config/b.js'],
    ['config', '../admin/b.js'],
    ['admin', '../service/b.js'],
    ['service', '../builds/b.js'],
    ['builds', '../real-node/b.js'],
    ['limiter', '../define/b.js'],
    ['backup', '../define/b.js'],
    ['real-node', '../../checks/simulator/b.js'],
    ['define', '../monitoring/b.js'],
    ['monitoring', '../../checks/simulator/b.js'],
  ].map(([part, to]) => [
    `the part ${part} of src/system imports ${to}`,
    `src/system/${part}/a.ts`,
    imports(to),
    `system-${part}-imports-only-lower-parts`,
  ]),
  ['the etcd gateway imports a command', 'src/etcd/a.ts', imports('../cli/b.js'), 'etcd-stands-on-replication'],
  ['a command always loads the etcd gateway', 'src/cli/etcd.ts', imports('../etcd/a.js'), 'etcd-loads-on-use'],
  ['a stack imports a command', 'src/layers/a.ts', imports('../cli/b.js'), 'layers-stand-on-system'],
  ['the wrapper imports a stack', 'src/compose/a.ts', imports('../layers/a.js'), 'compose-stands-on-system'],
  [
    'a transformer imports a command',
    'src/transformers/a.ts',
    imports('../cli/b.js'),
    'transformers-know-systems-as-values',
  ],
  [
    'the tools of replication import the command line',
    'src/replication/tools/a.ts',
    imports('../../cli/b.js'),
    'replication-tools-use-the-harness',
  ],
  [
    'replication imports the harness',
    'src/replication/a.ts',
    imports('../harness/b.js'),
    'replication-stands-on-system',
  ],
  [
    'the harness imports a command',
    'src/harness/a.ts',
    imports('../cli/b.js'),
    'harness-stands-below-the-command-line',
  ],
  [
    'a shared replication host imports the spec',
    'src/replication/host/a.ts',
    imports('../spec.js'),
    'host-never-imports-what-judges-it',
  ],
  ['connect imports a command', 'src/connect/a.ts', imports('../cli/b.js'), 'library-never-imports-the-command-line'],
  ['a suite imports a command', 'src/vitest/a.ts', imports('../cli/b.js'), 'library-never-imports-the-command-line'],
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
  [
    'a tool of the framework imports the harness',
    'src/system/define/tools/a.ts',
    imports('../../../harness/b.js'),
    'system-stands-below-the-command-line',
  ],
  ['the harness names a system', 'src/harness/c.ts', imports('../../systems/x/messages.js'), 'src-names-no-system'],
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
    imports('../../src/harness/b.js'),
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
  [
    'the queue imports a command',
    'src/campaign/a.ts',
    imports('../cli/b.js'),
    'campaign-stands-below-the-command-line',
  ],
  ['a command imports the NATS client', 'src/cli/nats-a.ts', imports('@nats-io/kv'), 'only-the-queue-imports-nats'],
  ['a command always loads the queue', 'src/cli/nats-b.ts', imports('../campaign/nats/b.js'), 'queue-loads-on-use'],
  ['an import names no file', 'src/cli/e.ts', imports('./nowhere.js'), 'imports-resolve'],
  ['the package imports a development dependency', 'src/cli/f.ts', imports('tool'), 'package-lists-what-it-uses'],
] as const;

const targets = {
  ...layered,
  'systems/x/tools/tools.ts': x,
  'systems/x/proof/link.ts': x,
  'src/protocol/b.ts': x,
  'src/network/b.ts': `${x}export type T = number;\n`,
  'src/host/b.ts': x,
  'src/refinement/b.ts': x,
  'src/cli/b.ts': x,
  'src/tla/b.ts': x,
  'src/checks/simulator/b.ts': x,
  ...Object.fromEntries(
    ['config', 'admin', 'service', 'builds', 'real-node', 'define', 'monitoring'].map((part) => [
      `src/system/${part}/b.ts`,
      x,
    ]),
  ),
  'src/harness/b.ts': x,
  'src/replication/spec.ts': x,
  'src/vitest/b.ts': x,
  'src/campaign/nats/b.ts': x,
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
