/**
 * Import rules for a project with systems of its own, as a base for its configuration of dependency-cruiser:
 *
 *     module.exports = { extends: 'ironkeel/import-rules' };
 *
 * A layer is a file (`host.ts`) or the folder that it became (`host/`).
 */
const layer = (names) => `(^|/)(${names})(\\.[cm]?[jt]s$|/)`;

const host = { path: layer('host'), pathNot: 'node_modules/' };

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    {
      name: 'host-never-imports-what-judges-it',
      comment: 'a host that reaches the model that judges it, on whatever way, makes the check empty',
      severity: 'error',
      from: host,
      to: {
        reachable: true,
        path: layer('protocol|spec|invariants|refinement|system'),
        pathNot: '(^|/)(node_modules/ironkeel|dist/src)/',
      },
    },
    {
      name: 'host-sees-ironkeel-through-its-door',
      comment: 'host code, and what it shares with its protocol, imports only ironkeel/host and ironkeel/key-value',
      severity: 'error',
      from: host,
      to: {
        reachable: true,
        path: '(^|/)(node_modules/ironkeel/dist|dist)/src/',
        pathNot: '(^|/)dist/src/(host|network|platform|spec|key-value)/',
      },
    },
    {
      name: 'host-imports-systems-by-layer',
      comment: 'ironkeel/systems/NAME exports a protocol too, so host code may import only the entry point of a layer',
      severity: 'error',
      from: host,
      to: {
        reachable: true,
        path: '(^|/)dist/systems/[^/]+/(index|public/(protocol|spec|invariants|refinement|checks|system|tools))\\.',
      },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    // Type-only imports are seen too.
    tsPreCompilationDeps: true,
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['import', 'node', 'default', 'types'],
      extensions: ['.ts', '.js', '.d.ts'],
    },
  },
};
