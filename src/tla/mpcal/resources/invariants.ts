/** The invariants that resources state about all nodes together. The simulator and the audit check them. */
import type { ClusterInvariant } from '../../../refinement/cluster/cluster.js';
import { type Check, holds, violated } from '../../../spec/check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { assumptionsOf } from '../assumptions/assumptions.js';
import type { ClusterLayout } from '../deployment/cluster-layout.js';
import type { NodeState } from '../protocol/state.js';
import type { NodeMessage } from '../shared/messages.js';
import type { ResourceInvariant } from '../shared/resource.js';

/** Throws a `TlaError` if the deployment accepts an assumption that does not exist. */
export const resourceInvariants = (
  layout: ClusterLayout,
  nodes: readonly EndPoint[],
): ClusterInvariant<NodeState, NodeMessage, null>[] => {
  const open: readonly string[] = assumptionsOf(layout).flatMap(({ name, accepted }) => (accepted ? [] : [name]));
  const applies = ({ assumptions }: ResourceInvariant<unknown>): boolean =>
    assumptions?.some((name) => open.includes(name)) ?? true;
  return layout.deployment.groups.flatMap(({ name: resource, kind, uses, entry }) => {
    const users = new Set(uses.flatMap((use) => layout.processesOf(use).map(({ node }) => nodes[node - 1])));
    const stateIn = (state: NodeState | undefined): unknown => state?.resources.states[resource];
    return (kind.invariants ?? []).filter(applies).map((invariant) => {
      const name = `${resource}: ${invariant.name}`;
      const check = (hosts: ReadonlyMap<EndPoint, NodeState>): Check => {
        const states = nodes.filter((node) => users.has(node)).map((node) => stateIn(hosts.get(node)));
        const assumed = invariant.assumptions?.filter((assumption) => open.includes(assumption));
        return invariant.holds(states) ? holds : violated('INVARIANT', name, assumed ? { assumed } : {});
      };
      return {
        name,
        source: entry.place,
        check: ({ hosts }) => check(hosts),
        checkChange: ({ hosts }, { before, after }) => (stateIn(before) === stateIn(after) ? holds : check(hosts)),
      };
    });
  });
};
