/** The commands on the pages about repairs and backups work as printed. */
import { itHasWorkingCommands, localCluster, page } from './manual.js';
import type { Step } from './page-steps.js';

/** What the page assumes that its reader already has. */
const given = (place: string, command: string, output?: string): Step => ({
  place,
  heading: '',
  varies: false,
  command,
  ...(output !== undefined && { output }),
});

const oneNode = (cluster: string, application: string, port: number): string =>
  `cat >${cluster}.yaml <<'END_OF_FILE'
cluster: ${cluster}
system: raft
application: ${application}
nodes:
  - { id: a, address: 127.0.0.1:${port} }
END_OF_FILE`;

const oldEtcd = given(
  'the old etcd',
  `etcd=http://127.0.0.1:2479
etcd --listen-client-urls $etcd --advertise-client-urls $etcd --listen-peer-urls http://127.0.0.1:2380 2>etcd.log &
until etcdctl --endpoints $etcd endpoint health; do sleep 1; done
for color in red blue; do etcdctl --endpoints $etcd put config/color $color; done
${oneNode('coordination', 'etcd', 7001)}`,
);

const importedCluster = [
  given(
    'the imported cluster',
    `ironkeel serve --config coordination.yaml --node a --data-dir data --etcd 2379 2>coordination.log &
until etcdctl --endpoints 127.0.0.1:2379 endpoint health; do sleep 1; done
etcdctl --endpoints 127.0.0.1:2379 put config/color green`,
  ),
  given(
    'the imported history',
    'etcdctl --endpoints 127.0.0.1:2379 get config/color --rev 2 --print-value-only',
    'red',
  ),
];

const redisAndGateway = given(
  'Redis and a gateway',
  `${oneNode('store', 'kv', 7002)}
ironkeel init --config store.yaml
ironkeel serve --config store.yaml --node a --resp 6379 2>store.log &
redis-server --bind 127.0.0.1 --port 6380 --save '' >redis.log &
for port in 6379 6380; do until redis-cli -p $port PING | grep -q PONG; do sleep 1; done; done
redis-cli -p 6380 SET session:1 alice EX 3600
redis-cli -p 6380 HSET profile:1 name Alice`,
);

const refusedHash = given(
  'a type that is refused',
  'redis-cli -p 6380 MIGRATE 127.0.0.1 6379 profile:1 0 60000 COPY',
  'ERR Target instance replied with error: ERR the payload holds a hash, but only strings are supported. Select keys with SCAN TYPE string',
);

const backup = (...headings: readonly string[]): readonly Step[] => page('docs/backup.md', ...headings);

itHasWorkingCommands(
  'backing up and restoring a cluster',
  () => [...localCluster(), ...backup('Back up a running cluster', 'Restore', 'Recover from surviving disks')],
  { needs: ['redis-cli'] },
);

itHasWorkingCommands(
  'moving data',
  () => [
    oldEtcd,
    ...backup('From etcd'),
    ...importedCluster,
    ...backup('To etcd'),
    redisAndGateway,
    ...backup('From Redis', 'To Redis'),
    refusedHash,
  ],
  { needs: ['etcd', 'etcdctl', 'redis-server', 'redis-cli'] },
);

itHasWorkingCommands('repairing nodes and changing members', () => [...localCluster(), ...page('docs/repair.md')], {
  needs: ['redis-cli'],
  coveredBy: 'test/cluster/disk-damage, test/cluster/lost-directory and test/cluster/member',
});
