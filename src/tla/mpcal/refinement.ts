/** Ties the generated host to the interpreted protocol, and states the cluster-wide checks. */

import type { Bundle } from '../../define/define-system.js';
import { fieldAt } from '../../platform/field.js';
import type { ActionStep } from '../../protocol/actions.js';
import type { ClusterInvariant, ClusterModel } from '../../refinement/cluster/cluster.js';
import type { Hosted } from '../../refinement/definition.js';
import { type Check, holds, violated } from '../../spec/check.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { O } from '../../spec/prelude.js';
import type { ClusterLayout } from './deployment/cluster-layout.js';
import type { Entry } from './deployment/entry.js';
import type { CompiledHealth } from './health.js';
import type { CompiledSpec } from './host/compiled.js';
import { CompiledNode } from './host/node.js';
import { predicateIn } from './predicates.js';
import type { NodeConstants, NodeState } from './protocol/state.js';
import { resourceInvariants } from './resources/invariants.js';
import type { NodeLayout, ProcessState } from './shared/layout.js';
import type { NodeMessage } from './shared/messages.js';
import type { ArgumentCheck } from './shared/rejection.js';
import { DataError } from './values/data.js';

export type NodeTypes = Bundle<
  NodeConstants,
  CompiledNode,
  NodeState,
  NodeMessage,
  ActionStep<NodeMessage>,
  null,
  null,
  never
>;

const withoutGhost = (state: unknown): unknown => {
  if (typeof state !== 'object' || state === null || !('ghost' in state)) return state;
  const { ghost: _, ...visible } = state;
  return visible;
};

/** The judge asks for this several times in a step, and recognizes an unchanged part by its identity. */
const visibleStates = new WeakMap<object, Record<string, unknown>>();

const resourceStatesOf = ({ resources: { states } }: NodeState): Record<string, unknown> => {
  let visible = visibleStates.get(states);
  if (visible === undefined) {
    visible = {};
    for (const name in states) visible[name] = withoutGhost(fieldAt(states, name));
    visibleStates.set(states, visible);
  }
  return visible;
};

export const hostedBy = (
  compiled: CompiledSpec,
  layoutOf: (constants: NodeConstants) => ClusterLayout,
  health: CompiledHealth,
  checkOf: (constants: NodeConstants) => ArgumentCheck,
): Hosted<NodeTypes> => ({
  createHost: (constants, me) => {
    const { nodes } = constants;
    const layout = layoutOf(constants).nodes[nodes.indexOf(me)] as NodeLayout;
    return new CompiledNode(layout, { me, nodes }, compiled, checkOf(constants));
  },
  // Values are immutable on both sides, so the judge finds what has changed without being told.
  components: [
    { kind: 'persistent', name: 'processes', host: (host) => host.processStates, protocol: (s) => s.processes },
    { kind: 'persistent', name: 'variables', host: (host) => host.variables, protocol: (s) => s.variables },
    { kind: 'persistent', name: 'resources', host: (host) => host.resources.states(), protocol: resourceStatesOf },
    { kind: 'persistent', name: 'dropped', host: (host) => host.resources.dropped, protocol: (s) => s.dropped },
  ],
  restore: (host, state) => {
    for (const [i, process] of host.processes.entries()) process.state = state.processes[i] as ProcessState;
    host.variables = state.variables;
    host.resources.restore(resourceStatesOf(state));
    host.resources.dropped = state.dropped;
  },
  counters: (host) => ({ labels: host.labelCount, dropped: host.resources.dropped }),
  health: (host) => health(host.nodes, host.resources.dropped),
});

const invariantIn = (
  entry: Entry,
  layout: ClusterLayout,
  nodes: readonly EndPoint[],
): ClusterInvariant<NodeState, NodeMessage, null> => {
  const name = entry.source();
  const predicate = predicateIn(entry, layout, nodes);
  const check = (hosts: ReadonlyMap<EndPoint, NodeState>): Check => {
    try {
      return predicate((host) => hosts.get(host) as NodeState) ? holds : violated('INVARIANT', name);
    } catch (error) {
      if (error instanceof DataError) return violated('INVARIANT', name, { error: error.message });
      throw error;
    }
  };
  return {
    name,
    source: entry.place,
    check: ({ hosts }) => check(hosts),
    checkChange: ({ hosts }, { before, after }) =>
      before?.variables === after?.variables && before?.processes === after?.processes ? holds : check(hosts),
  };
};

/** The invariants that the deployment lists. Refining the spec is the model checker's job. Throws a `TlaError`. */
export const clusterModelOf = (
  layout: ClusterLayout,
  nodes: readonly EndPoint[],
): ClusterModel<NodeState, NodeMessage, null, null, never> => {
  const { name, section } = layout.deployment;
  return {
    history: () => null,
    remember: () => undefined,
    invariants: [
      ...resourceInvariants(layout, nodes),
      ...section
        .at('invariants')
        .items()
        .map((entry) => invariantIn(entry, layout, nodes)),
    ],
    refinement: {
      service: { name, unspecified: true, init: null, next: () => O.none, justifies: () => holds, asked: () => holds },
      steps: () => [],
      abstract: () => null,
    },
  };
};
