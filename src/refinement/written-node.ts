/** Validates a node's entry in traces, counterexamples and snapshots. */
import * as t from 'io-ts';

/** The io-ts type of `ClusterNode`. It accepts any string as the address. */
export const writtenNodeType = t.intersection([
  t.type({ id: t.string, address: t.string }),
  t.partial({ joined: t.boolean, roles: t.readonlyArray(t.string), group: t.string }),
]);
