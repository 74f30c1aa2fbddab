/** The calls of etcd that the gateway does not serve, each with its replacement. */
import { codes, EtcdError } from './errors.js';

interface Unimplemented {
  readonly name: string;
  /** Its path in the JSON gateway. */
  readonly path: string;
  readonly error: EtcdError;
}

const call = (name: string, path: string, advice: string): Unimplemented => ({
  name,
  path,
  error: new EtcdError(codes.unimplemented, `ironkeel: ${name.split('/')[1]} is not supported; ${advice}`),
});

const auth = {
  AuthEnable: 'enable',
  AuthDisable: 'disable',
  UserAdd: 'user/add',
  UserGet: 'user/get',
  UserList: 'user/list',
  UserDelete: 'user/delete',
  UserChangePassword: 'user/changepw',
  UserGrantRole: 'user/grant',
  UserRevokeRole: 'user/revoke',
  RoleAdd: 'role/add',
  RoleGet: 'role/get',
  RoleList: 'role/list',
  RoleDelete: 'role/delete',
  RoleGrantPermission: 'role/grant',
  RoleRevokePermission: 'role/revoke',
};

/** Each call's error says what to do instead. */
export const unimplemented: readonly Unimplemented[] = [
  ...Object.entries(auth).map(([method, path]) =>
    call(`Auth/${method}`, `auth/${path}`, 'require client certificates with ironkeel serve --etcd-ca'),
  ),
  call('Cluster/MemberAdd', 'cluster/member/add', 'use ironkeel member add'),
  call('Cluster/MemberRemove', 'cluster/member/remove', 'use ironkeel member remove'),
  call('Cluster/MemberUpdate', 'cluster/member/update', 'use ironkeel member replace'),
  call('Cluster/MemberPromote', 'cluster/member/promote', 'ironkeel member add promotes a node once it has caught up'),
  call('Maintenance/Snapshot', 'maintenance/snapshot', 'use ironkeel snapshot save'),
  call(
    'Maintenance/MoveLeader',
    'maintenance/transfer-leadership',
    'a leader transfers leadership when it receives SIGTERM',
  ),
  call('Maintenance/Downgrade', 'maintenance/downgrade', 'use ironkeel serve --hold-version before an upgrade'),
  call('Maintenance/Hash', 'maintenance/hash', 'the replicas compare their states continuously'),
  call('Maintenance/HashKV', 'maintenance/hashkv', 'the replicas compare their states continuously'),
];
