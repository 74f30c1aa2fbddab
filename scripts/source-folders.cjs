/** The folders of `src` in their order (ARCHITECTURE.md). */

/** A folder imports all that come before it, unless it has a limit. */
const order = [
  ['spec'],
  ['platform'],
  ['protocol'],
  ['network', { only: ['spec', 'platform'] }],
  ['host', { only: ['spec', 'platform', 'network'] }],
  ['refinement'],
  ['node'],
  ['web', { only: ['spec', 'platform', 'protocol', 'network', 'host', 'refinement'] }],
  ['client', { only: ['spec', 'platform', 'network', 'host'] }],
  ['key-value', { only: ['spec', 'platform', 'network'] }],
  ['redis', { only: ['spec', 'platform', 'network', 'key-value'] }],
  ['checks'],
  ['services', { except: ['checks'] }],
  ['operations'],
  ['define'],
  ['tools'],
  ['replication'],
  ['etcd'],
  ['http', { except: ['etcd'] }],
  ['tla', { except: ['replication', 'etcd', 'http'] }],
  ['prover', { only: ['spec', 'platform', 'protocol', 'refinement', 'checks', 'services'] }],
  ['cluster'],
  ['cli'],
  ['vitest'],
];

/** Maps each folder to those that it may import. */
const folders = Object.fromEntries(
  order.map(([folder, { only, except = [] } = {}], i) => [
    folder,
    only ?? order.slice(0, i).flatMap(([earlier]) => (except.includes(earlier) ? [] : earlier)),
  ]),
);

module.exports = { folders };
