/**
 * The import rules of the project (ARCHITECTURE.md), type-only imports included.
 * `test/repository/imports.package.test.ts` shows that each of them can fail.
 */
const { layerFiles } = require('./scripts/layer-files.cjs');
const { entryPoints, systemGraph } = require('./scripts/system-graph.cjs');

/** `from`, apart from `except`, may import only `may`. All but the spec may also import `src/platform`. */
const layer = (name, from, may, except = '') => ({
  name,
  comment: `${from} imports only ${may.join(', ')} of the project`,
  severity: 'error',
  from: except === '' ? { path: `^${from}/` } : { path: `^${from}/`, pathNot: `^${except}/` },
  to: {
    path: '^(src|systems|test|bench)/',
    pathNot: [...may, ...(from === 'src/spec' ? [] : ['src/platform'])].map((place) => `^${place}(/|\\.ts$)`),
  },
});

/** The files that may name a system: the registry, the list of plants and the demo. */
const tables = '^src/registry/systems\\.ts$|^src/cli/(plants/plants\\.ts$|commands/demo\\.ts$|demo/)';

const judged = ['src/refinement', 'src/host', 'src/network', 'src/protocol', 'src/spec', 'src/text'];

/** `src/system` and everything that it may import. */
const belowTools = [
  'src/system',
  'src/bootstrap',
  'src/checks',
  'src/client',
  'src/redis',
  'src/key-value',
  'src/node',
  'src/ports',
  'src/storage',
  ...judged,
];

const nodeRuntime = ['src/bootstrap', 'src/client', 'src/node', 'src/storage'];

/** The parts of `src/system`, lowest first. Each may import the core, and the parts and directories it lists. */
const systemParts = [
  ['modules', [], []],
  ['config', ['modules'], ['src/client']],
  ['admin', ['config'], nodeRuntime],
  ['service', ['modules'], ['src/checks', ...nodeRuntime]],
  ['builds', ['modules', 'admin', 'service'], nodeRuntime],
  ['limiter', ['config', 'builds'], []],
  ['backup', ['config', 'admin', 'builds', 'limiter'], nodeRuntime],
  [
    'real-node',
    ['modules', 'config', 'admin', 'service', 'builds', 'limiter', 'backup'],
    ['src/key-value', 'src/redis', ...nodeRuntime],
  ],
  [
    'define',
    ['modules', 'config', 'admin', 'service', 'builds', 'limiter', 'backup', 'real-node'],
    ['src/checks', ...nodeRuntime],
  ],
  [
    'monitoring',
    ['modules', 'config', 'admin', 'service', 'builds', 'limiter', 'backup', 'real-node', 'define'],
    nodeRuntime,
  ],
];

const exactly = (path) => `^${path.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')}$`;

/** These systems were written before the package had entry points for everything that they use. */
const olderSystems = '^systems/(ironrsm|ironkv|lock|lockserv|primary-backup)/';

const systemTools = '^systems/[^/]+/(public/)?tools(\\.ts$|/)';

const publicFiles = entryPoints(process.cwd());
const buildsOn = systemGraph(process.cwd());

/** A system may import the per-layer entry points of the systems in its builds-on.json, and nothing else of another. */
const declaredImports = (from, allowed) => ({
  name: 'systems-import-what-they-declare',
  comment: 'list the other system in builds-on.json, and import its public/LAYER.ts, which package.json must export',
  severity: 'error',
  from,
  to: { path: '^systems/', pathNot: allowed },
});

const layerEntryPointsOf = (system) =>
  publicFiles.filter((file) => file.startsWith(`systems/${system}/public/`)).map(exactly);

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    layer('spec-stands-alone', 'src/spec', ['src/spec']),
    layer('platform-stands-alone', 'src/platform', ['src/platform']),
    layer('text-stands-alone', 'src/text', ['src/text']),
    layer('protocol-knows-spec', 'src/protocol', ['src/protocol', 'src/spec']),
    layer('network-knows-spec', 'src/network', ['src/network', 'src/spec']),
    layer('host-knows-network-and-spec', 'src/host', ['src/host', 'src/network', 'src/spec']),
    layer('storage-stands-on-the-judge', 'src/storage', ['src/storage', 'src/bootstrap', ...judged]),
    layer('node-stands-on-storage', 'src/node', ['src/node', 'src/storage', 'src/bootstrap', ...judged]),
    layer('client-knows-host-network-and-spec', 'src/client', ['src/client', 'src/host', 'src/network', 'src/spec']),
    layer('refinement-knows-what-it-judges', 'src/refinement', judged),
    layer('linearizability-stands-alone', 'src/checks/linearizability', [
      'src/checks/linearizability',
      'src/spec',
      'src/text',
    ]),
    layer('explorer-knows-the-judges', 'src/checks/explorer', [
      'src/checks/explorer',
      'src/checks/simulator/light/message-kind',
      'src/checks/simulator/users/service',
      'src/checks/linearizability',
      ...judged,
    ]),
    layer('plants-know-the-judges', 'src/checks/plants', ['src/checks/plants', 'src/checks/simulator', ...judged]),
    layer('simulator-knows-the-judges', 'src/checks/simulator', [
      'src/checks/simulator',
      'src/bootstrap',
      'src/checks/linearizability',
      'src/client',
      'src/node',
      'src/storage',
      ...judged,
    ]),
    ...['audit', 'counterexamples', 'episodes', 'suite'].map((room) =>
      layer(`${room}-stands-on-the-simulator`, `src/checks/${room}`, [
        `src/checks/${room}`,
        ...(room === 'counterexamples' ? ['src/web'] : []),
        ...(room === 'episodes' ? ['src/checks/counterexamples', 'src/client'] : []),
        ...(room === 'suite' ? ['src/checks/episodes', 'src/checks/counterexamples'] : []),
        'src/checks/simulator',
        'src/bootstrap',
        'src/checks/linearizability',
        ...judged,
      ]),
    ),
    layer('scenarios-stand-on-counterexamples', 'src/checks/scenarios', [
      'src/checks/scenarios',
      'src/checks/counterexamples',
      'src/checks/simulator',
      ...judged,
    ]),
    layer('bootstrap-stands-on-the-judge', 'src/bootstrap', ['src/bootstrap', ...judged], 'src/bootstrap/checks'),
    layer('checks-of-bootstrap-know-the-explorer', 'src/bootstrap/checks', [
      'src/bootstrap',
      'src/checks/explorer',
      'src/checks/plants',
      ...judged,
    ]),
    layer('key-value-knows-network-and-spec', 'src/key-value', [
      ...['src/key-value', 'src/checks/linearizability', 'src/network', 'src/spec'],
    ]),
    layer('web-knows-the-judges', 'src/web', ['src/web', 'src/system/modules', ...judged]),
    layer('ports-know-no-protocol', 'src/ports', ['src/ports', 'src/network/event-loop', 'src/spec']),
    layer('redis-stands-on-key-value', 'src/redis', [
      'src/ports',
      'src/redis',
      'src/key-value',
      'src/network/event-loop',
      'src/spec',
    ]),
    layer('tla-stands-on-the-model-checker', 'src/tla', ['src/tla', 'src/checks/explorer', ...judged]),
    {
      name: 'tla-loads-on-use',
      comment: 'other commands must not pay for loading the TLA+ compiler: reach it through import(...)',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/(tla|mpcal|vitest|cli/commands/(explore|check)/tla)/' },
      to: {
        path: '^src/(tla|mpcal|cli/commands/(explore|check)/tla)/',
        dynamic: false,
        dependencyTypesNot: ['type-only'],
      },
    },
    layer('system-stands-below-the-command-line', 'src/system', belowTools),
    ...systemParts.map(([part, earlier, others]) =>
      layer(`system-${part}-imports-only-lower-parts`, `src/system/${part}`, [
        ...[part, ...earlier].map((name) => `src/system/${name}`),
        ...others,
        ...judged,
      ]),
    ),
    layer('mpcal-stands-on-system', 'src/mpcal', ['src/mpcal', 'src/tla', 'src/harness', ...belowTools]),
    layer('compose-stands-on-system', 'src/compose', ['src/compose', ...belowTools]),
    layer('layers-stand-on-system', 'src/layers', ['src/layers', 'src/compose', ...belowTools]),
    layer(
      'replication-stands-on-system',
      'src/replication',
      ['src/replication', 'src/etcd', ...belowTools],
      'src/replication/tools',
    ),
    layer('etcd-stands-on-replication', 'src/etcd', ['src/etcd', 'src/replication', ...belowTools]),
    {
      name: 'etcd-loads-on-use',
      comment: 'other clusters must not pay for loading protobuf and gRPC: reach src/etcd through import(...)',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/etcd/' },
      to: { path: '^src/etcd/', dynamic: false, dependencyTypesNot: ['type-only'] },
    },
    layer('replication-tools-use-the-harness', 'src/replication/tools', [
      'src/replication',
      'src/harness',
      ...belowTools,
    ]),
    layer('campaign-stands-below-the-command-line', 'src/campaign', [
      'src/campaign',
      'src/harness',
      'src/layers',
      ...belowTools,
    ]),
    layer('harness-stands-below-the-command-line', 'src/harness', ['src/harness', ...belowTools]),
    layer('transformers-know-systems-as-values', 'src/transformers', [
      'src/transformers',
      'src/compose',
      'src/system',
      'src/checks',
      ...judged,
    ]),
    {
      name: 'library-never-imports-the-command-line',
      comment: 'move code that both need into src/registry, src/server or below',
      severity: 'error',
      // The contract suite tests a system through the commands that its operators run.
      from: { path: '^src/', pathNot: ['^src/cli/', exactly('src/vitest/contract/command.ts')] },
      to: { path: '^src/cli/' },
    },
    {
      name: 'src-names-no-system',
      comment: 'only the registry, the list of plants and the demo name systems',
      severity: 'error',
      from: { path: '^src/', pathNot: tables },
      to: { path: '^systems/' },
    },
    declaredImports(
      {
        path: '^systems/([^/]+)/',
        ...(buildsOn.size > 0 && { pathNot: [...buildsOn.keys()].map((name) => `^systems/${name}/`) }),
      },
      ['^systems/$1/'],
    ),
    ...[...buildsOn].map(([name, bases]) =>
      declaredImports({ path: `^systems/${name}/` }, [`^systems/${name}/`, ...bases.flatMap(layerEntryPointsOf)]),
    ),
    {
      name: 'new-systems-use-entry-points',
      comment: 'a new system imports only what package.json exports, so that anyone outside could have written it',
      severity: 'error',
      from: { path: '^systems/', pathNot: olderSystems },
      to: { path: '^src/', pathNot: publicFiles.map(exactly) },
    },
    {
      name: 'source-never-imports-the-build',
      comment:
        "the name 'ironkeel' resolves to dist, where no other rule can follow it: import src/**/index.js instead",
      severity: 'error',
      from: { path: '^(src|systems)/' },
      to: { path: '^dist/' },
    },
    {
      name: 'tools-load-on-use',
      comment: 'a node loads its system, and must not load its tools: write tools: () => import(...)',
      severity: 'error',
      from: { path: '^systems/', pathNot: systemTools },
      to: { path: systemTools, dynamic: false },
    },
    {
      name: 'proofs-load-on-use',
      comment: 'nodes and clients must not load the TLA+ compiler: reach proof/ through import(...)',
      severity: 'error',
      from: { path: '^systems/', pathNot: '^systems/[^/]+/proof/' },
      to: { path: '^(systems/[^/]+/proof|src/tla)/', pathNot: '/proof/monitor[.]ts$', dynamic: false },
    },
    {
      name: 'monitors-load-no-compiler',
      comment: 'every node loads its monitor, so a monitor takes only types from the proofs and the TLA+ compiler',
      severity: 'error',
      from: { path: '^systems/[^/]+/proof/(monitor|compiled|kept)[.]ts$' },
      to: {
        path: '^(systems/[^/]+/proof|src/tla)/',
        pathNot: '/proof/(compiled|kept)[.]ts$',
        dependencyTypesNot: ['type-only'],
      },
    },
    {
      name: 'only-tools-use-the-harness',
      comment: 'the harness starts processes and loads, which no layer of a system does',
      severity: 'error',
      from: { path: '^systems/', pathNot: systemTools },
      to: { path: '^src/harness/' },
    },
    {
      name: 'systems-stand-below-the-command-line',
      comment: 'a system works without the command line',
      severity: 'error',
      from: { path: '^systems/' },
      to: { path: '^(src/(cli|registry|server)|test|bench)/' },
    },
    {
      name: 'host-never-imports-what-judges-it',
      comment: 'a host that reaches the model that judges it, on whatever way, makes the check empty',
      severity: 'error',
      from: { path: layerFiles('host') },
      to: { reachable: true, path: layerFiles('protocol|spec|invariants|history|refinement') },
    },
    {
      name: 'host-knows-no-judge',
      comment: 'nor does it reach the judges themselves',
      severity: 'error',
      from: { path: layerFiles('host') },
      to: { reachable: true, path: '^src/(refinement|checks)/' },
    },
    {
      name: 'judge-never-imports-the-host',
      comment: 'refinement/host.ts, its components and their inverse alone know both sides',
      severity: 'error',
      from: { path: layerFiles('protocol|spec|invariants|refinement/(invariants|history|cluster)') },
      to: { reachable: true, path: layerFiles('host|abstraction|refinement/(host|components|restore)') },
    },
    {
      name: 'no-cycles',
      comment: 'files that need each other are one file, or lack a third; type-only imports count',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'package-loads-without-the-test-runner',
      comment: 'only who imports ironkeel/vitest needs vitest',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/vitest/' },
      to: { path: '(^|/)node_modules/(vitest|@vitest)/' },
    },
    {
      name: 'nothing-stands-on-the-test-runner',
      comment: 'ironkeel/vitest is a door: nothing else of the package goes through it',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/vitest/' },
      to: { path: '^src/vitest/' },
    },
    {
      name: 'only-the-queue-imports-nats',
      comment: 'the NATS client is an optional peer dependency, so the rest of the package must load without it',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/campaign/nats/' },
      to: { path: '(^|/)node_modules/@nats-io/' },
    },
    {
      name: 'queue-loads-on-use',
      comment: '`ironkeel --help` loads every command, also without the NATS client: reach it through import(...)',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/campaign/nats/' },
      to: { path: '^src/campaign/nats/', dynamic: false, dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'prelude-alone-names-fp-ts',
      comment: "its paths are strict under Node's ES modules, and stand once; io-ts' codecs are named directly",
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/spec/prelude\\.ts$' },
      to: { path: '(^|/)node_modules/fp-ts/' },
    },
    {
      name: 'imports-resolve',
      comment: 'every import names a file or a package that is there',
      severity: 'error',
      from: {},
      to: { couldNotResolve: true },
    },
    {
      name: 'package-lists-what-it-uses',
      comment: 'what the package needs at run time is in its dependencies',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/(vitest|campaign/nats)/' },
      to: { dependencyTypes: ['npm-dev', 'npm-no-pkg', 'npm-unknown'], dependencyTypesNot: ['type-only'] },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules|^dist/' },
    exclude: { path: '^\\.ironkeel/' },
    // Type-only imports are seen too.
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      extensions: ['.ts', '.js', '.d.ts'],
    },
  },
};
