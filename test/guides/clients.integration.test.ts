/** The commands on the pages about HTTP, Redis, etcd and IronKV work as printed. */
import { itHasWorkingCommands, localCluster, page } from './manual.js';

itHasWorkingCommands('etcdctl and etcd3', () => page('docs/etcd.md'), { needs: ['etcdctl'] });

itHasWorkingCommands('Redis clients and Lua scripts', () => [...localCluster(), ...page('docs/redis.md')], {
  needs: ['redis-cli'],
  coveredBy: 'test/redis/lua',
});

itHasWorkingCommands(
  'a secured HTTP port',
  // The shell replaces 6380 by a free port, but not 8443.
  () => page('docs/http.md').map((step) => ({ ...step, command: step.command.replaceAll('8443', '6380') })),
  { needs: ['curl'], coveredBy: 'test/http' },
);

// The page has independent clusters. Separate shells keep the first one's nodes from slowing down the others.
const withoutGroups = ['Run without groups', 'Recover from a lost host', 'Migrate to groups'];

itHasWorkingCommands(
  'IronKV with groups',
  () => page('docs/ironkv.md').filter(({ heading }) => !withoutGroups.includes(heading)),
  { needs: ['redis-cli'], coveredBy: 'test/cluster/kv-growth' },
);

itHasWorkingCommands('IronKV without groups', () => page('docs/ironkv.md', ...withoutGroups), {
  coveredBy: 'test/cli/kv',
});
