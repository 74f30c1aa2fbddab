/**
 * The import rules of the project (ARCHITECTURE.md), type-only imports included.
 * `test/repository/imports.package.test.ts` shows that each of them can fail.
 */
const { layerFiles } = require('./scripts/layer-files.cjs');
const { folders } = require('./scripts/source-folders.cjs');
const { entryPoints, systemGraph } = require('./scripts/system-graph.cjs');

/** The files of a folder, or one file. A place is a pattern below `src`. */
const within = (place) => `^src/${place}(/|\\.ts$)`;

/** `from` may import only itself and `may` of the project. The files that match `except` are left to other rules. */
const importsOnly = (name, from, may, except = []) => ({
  name,
  comment: `src/${from} imports only itself${may.map((place) => `, ${place}`).join('')}`,
  severity: 'error',
  from: { path: within(from), ...(except.length > 0 && { pathNot: except }) },
  to: { path: '^(src|test|bench)/', pathNot: [from, ...may].map(within) },
});

/** The files that may name a system: the registry, the list of plants and the demo. */
const tables = '^src/cluster/registry/systems\\.ts$|^src/cli/(plants/plants\\.ts$|commands/demo\\.ts$|demo/)';

/** What a folder imports against the order. Each is loaded on use, by a name in the user's configuration. */
const laterImports = { replication: ['etcd'], cluster: ['index'] };

const folderRules = Object.entries(folders).map(([folder, may]) =>
  importsOnly(`${folder}-imports-only-earlier-folders`, folder, [...may, ...(laterImports[folder] ?? [])]),
);

const core = ['spec', 'platform', 'protocol', 'network(?!/ports)', 'host', 'refinement'];
const nodeRuntime = ['node', 'client'];
const operations = (...parts) => parts.map((part) => `operations/${part}`);
const checks = (...parts) => parts.map((part) => `checks/${part}`);

/** `define` without the folders that combine systems, and everything before it. */
const upToDefine = ['define(?!/(compose|layers|transformers))', ...folders.define];

/** The order inside the folders that have one. Each part may import itself and what it lists. */
const parts = {
  'platform/text': ['platform'],
  'network/ports': ['spec', 'platform', 'network/event-loop'],
  'node/bootstrap': core,
  'node/storage': [...core, 'node/bootstrap'],
  'checks/linearizability': ['spec', 'platform'],
  'checks/explorer': [...core, ...checks('linearizability', 'simulator/light/message-kind', 'simulator/users/service')],
  'checks/simulator': [...core, ...nodeRuntime, ...checks('linearizability')],
  'checks/plants': [...core, ...checks('simulator')],
  'checks/bootstrap': [...core, 'node/bootstrap', ...checks('explorer', 'plants')],
  'checks/audit': [...core, 'node/bootstrap', ...checks('linearizability', 'simulator')],
  'checks/counterexamples': [...core, 'node/bootstrap', 'web', ...checks('linearizability', 'simulator')],
  'checks/scenarios': [...core, ...checks('simulator', 'counterexamples')],
  'checks/episodes': [
    ...core,
    'node/bootstrap',
    'client',
    ...checks('linearizability', 'simulator', 'counterexamples'),
  ],
  'checks/suite': [...core, 'node/bootstrap', ...checks('linearizability', 'simulator', 'counterexamples', 'episodes')],
  'services/modules': core,
  'operations/config': [...core, 'client', 'services/modules'],
  'operations/admin': [...core, ...nodeRuntime, ...operations('config')],
  'operations/builds': [...core, ...nodeRuntime, 'services', ...operations('admin')],
  'operations/limiter': [...core, ...operations('config', 'builds')],
  'operations/backup': [...core, ...nodeRuntime, ...operations('config', 'admin', 'builds', 'limiter')],
  'operations/real-node': [...core, ...nodeRuntime, 'key-value', 'redis', 'services', 'operations'],
  'define/compose': upToDefine,
  'define/layers': [...upToDefine, 'define/compose'],
  'define/transformers': [...core, 'checks', 'services', 'operations', 'define(?!/layers)'],
  'tools/status': [...core, ...nodeRuntime, 'services', 'operations', 'define(?!/(compose|layers|transformers))'],
  'tools/campaign': [...upToDefine, 'define/layers', 'tools'],
};

const partRules = [
  ...Object.entries(parts).map(([part, may]) => importsOnly(`${part.replace('/', '-')}-keeps-to-its-place`, part, may)),
  importsOnly('tla-stands-on-the-model-checker', 'tla(?!/mpcal)', [...core, 'checks/explorer']),
  importsOnly(
    'replication-stands-on-define',
    'replication',
    [...upToDefine, 'tools/status', 'etcd'],
    [within('replication/tools')],
  ),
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
    ...folderRules,
    importsOnly('index-imports-only-the-library', 'index', folders.cli),
    ...partRules,
    {
      name: 'every-folder-has-a-place',
      comment: 'give a new folder of src its place in scripts/source-folders.cjs and in ARCHITECTURE.md',
      severity: 'error',
      from: { path: '^src/', pathNot: [...Object.keys(folders), 'index'].map(within) },
      to: {},
    },
    {
      name: 'tla-loads-on-use',
      comment: 'other commands must not pay for loading the TLA+ compiler: reach it through import(...)',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/(tla|vitest|cli/commands/(explore|check)/tla)/' },
      to: {
        path: '^src/(tla|cli/commands/(explore|check)/tla)/',
        dynamic: false,
        dependencyTypesNot: ['type-only'],
      },
    },
    {
      name: 'etcd-loads-on-use',
      comment: 'other clusters must not pay for loading protobuf and gRPC: reach src/etcd through import(...)',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/etcd/' },
      to: { path: '^src/etcd/', dynamic: false, dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'vitest-uses-one-command-line',
      comment: 'the contract suite tests a system through the commands that its operators run, and only that file may',
      severity: 'error',
      from: { path: '^src/vitest/', pathNot: exactly('src/vitest/contract/command.ts') },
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
      to: { path: '^src/tools/(?!status/)' },
    },
    {
      name: 'systems-stand-below-the-command-line',
      comment: 'a system works without the command line',
      severity: 'error',
      from: { path: '^systems/' },
      to: { path: '^(src/(cli|cluster)|test|bench)/' },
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
      from: { path: '^(src|systems)/', pathNot: '^src/tools/campaign/nats/' },
      to: { path: '(^|/)node_modules/@nats-io/' },
    },
    {
      name: 'queue-loads-on-use',
      comment: '`ironkeel --help` loads every command, also without the NATS client: reach it through import(...)',
      severity: 'error',
      from: { path: '^(src|systems)/', pathNot: '^src/tools/campaign/nats/' },
      to: { path: '^src/tools/campaign/nats/', dynamic: false, dependencyTypesNot: ['type-only'] },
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
      from: { path: '^(src|systems)/', pathNot: '^src/(vitest|tools/campaign/nats)/' },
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
