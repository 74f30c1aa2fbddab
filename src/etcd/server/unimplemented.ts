/** The calls of etcd that the gateway does not serve, each with its replacement. */

const auth = [
  'AuthEnable',
  'AuthDisable',
  'AuthStatus',
  'Authenticate',
  'UserAdd',
  'UserGet',
  'UserList',
  'UserDelete',
  'UserChangePassword',
  'UserGrantRole',
  'UserRevokeRole',
  'RoleAdd',
  'RoleGet',
  'RoleList',
  'RoleDelete',
  'RoleGrantPermission',
  'RoleRevokePermission',
];

const each = (service: string, methods: readonly string[], advice: string): Record<string, string> =>
  Object.fromEntries(methods.map((method) => [`${service}/${method}`, advice]));

/** What to do instead, by the name of the call. */
export const unimplemented: Readonly<Record<string, string>> = {
  ...each('etcdserverpb.Auth', auth, 'require client certificates with ironkeel serve --etcd-ca'),
  'etcdserverpb.Cluster/MemberAdd': 'use ironkeel member add',
  'etcdserverpb.Cluster/MemberRemove': 'use ironkeel member remove',
  'etcdserverpb.Cluster/MemberUpdate': 'use ironkeel member replace',
  'etcdserverpb.Cluster/MemberPromote': 'ironkeel member add promotes a node once it has caught up',
  'etcdserverpb.Maintenance/Snapshot': 'use ironkeel snapshot save',
  'etcdserverpb.Maintenance/Defragment': 'compaction alone frees the memory',
  'etcdserverpb.Maintenance/MoveLeader': 'a leader transfers leadership when it receives SIGTERM',
  'etcdserverpb.Maintenance/Downgrade': 'use ironkeel serve --hold-version before an upgrade',
  ...each('etcdserverpb.Maintenance', ['Hash', 'HashKV'], 'the replicas compare their states continuously'),
  ...each('v3lockpb.Lock', ['Lock', 'Unlock'], "use your client library's lock"),
  ...each(
    'v3electionpb.Election',
    ['Campaign', 'Proclaim', 'Leader', 'Observe', 'Resign'],
    "use your client library's election",
  ),
};
