/** A node of a cluster as files hold it: traces, counterexamples, snapshots. */
import * as t from 'io-ts';

/** `ClusterNode`, its address not looked at. */
export const writtenNodeType = t.intersection([
  t.type({ id: t.string, address: t.string }),
  t.partial({ joined: t.boolean, roles: t.readonlyArray(t.string), group: t.string }),
]);
