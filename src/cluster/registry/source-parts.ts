/** Assigns source files to the protocol, host and application of a system, for `simulate --coverage`. */

/** Matches the files that check a system or use it. */
export const checking =
  /(^|\/)(spec|invariants|refinement|abstraction|checks|simulation|plants|proof|tools|client|public)[./]/;

/** `protocol` or `host`, if the file's path says so. */
export const layerOf = (name: string): string | undefined => /(?:^|\/)(protocol|host)[./]/.exec(name)?.[1];

const keyValue = /^src\/(replication\/shared\/applications\/|key-value\/(applied|numbers|quota|versions)\.)/;

/** Ironkeel's entry points load code of all systems, so the loaded files alone do not identify a system's own. */
export const builtInPart = (system: string, application: string | undefined, name: string): string | undefined => {
  const isEngine = ['ironrsm', 'raft', 'wormpaxos'].includes(system);
  if (checking.test(name) || (name.startsWith('src/replication/') && !isEngine)) return undefined;
  if (/^src\/etcd\/store\//.test(name)) return application === undefined ? undefined : 'application';
  if (keyValue.test(name))
    return application === undefined && (isEngine || system.startsWith('ironkv')) ? 'application' : undefined;
  if (/^systems\/(vard\/machine|ironkv\/shared\/commands)\./.test(name)) return 'application';
  // Raft has its own state transfer, and each of its fronts serves another system.
  if (system === 'raft' && /^src\/replication\/\w+\/(transfer|inbound-state|log-clock)\./.test(name)) return undefined;
  if (/^systems\/raft\/\w+\/machine/.test(name) && system !== 'vard') return undefined;
  if (/^systems\/raft\/\w+\/groups\//.test(name) && system !== 'ironkv-replicated') return undefined;
  return /^(systems|src\/replication)\//.test(name) ? layerOf(name) : undefined;
};
