/** State predicates of the spec, such as invariants, evaluated on the states of all nodes together. */
import type { EndPoint } from '../../spec/endpoint.js';
import { resolveExpression } from '../modules/expressions.js';
import { type Span, TlaError } from '../syntax/source.js';
import type { ClusterLayout } from './deployment/cluster-layout.js';
import type { Entry } from './deployment/entry.js';
import { noContext } from './interpreter/evaluator.js';
import { stateAt } from './program/tree.js';
import type { NodeState } from './protocol/state.js';
import type { PlacedProcess, ProcessState } from './shared/layout.js';
import type { Use } from './shared/resource.js';
import { apply, type Data, functionOf, hasKey, put } from './values/index.js';

type StateOf = (node: number) => NodeState;

/** A predicate over the cluster. It throws a `DataError` if it has no value. */
export type ClusterPredicate = (stateOf: (host: EndPoint) => NodeState) => boolean;

const perProcess =
  (layout: ClusterLayout, processes: readonly PlacedProcess[], part: (state: ProcessState) => Data) =>
  (stateOf: StateOf): Data =>
    functionOf(
      processes.map((process) => {
        const index = layout.nodes[process.node - 1]?.processes.indexOf(process) as number;
        return [process.self, part(stateOf(process.node).processes[index] as ProcessState)];
      }),
    );

/** Puts a variable of the spec together from the nodes that hold its parts. */
const collectorOf = (layout: ClusterLayout, name: string, span: Span): ((stateOf: StateOf) => Data) => {
  const { lowered, uses } = layout.deployment;
  if (name === 'pc') return perProcess(layout, layout.processes, ({ pc }) => pc);
  const writes = layout.writes.get(name);
  const own = uses.filter(({ variable }) => variable === name);
  const isOnNodes = own.every(({ resource }) => resource === 'variable');
  if (writes !== undefined && isOnNodes)
    return (stateOf) =>
      writes.reduce(
        (whole, { node, index }) => {
          const value = stateOf(node).variables[name] as Data;
          if (index === undefined) return value;
          return hasKey(value, index) ? put(whole, index, apply(value, index)) : whole;
        },
        layout.initial(own[0] as Use),
      );
  const code = lowered.program.processes.find((one) =>
    [...one.code.parameters, ...one.code.locals].some((local) => local.name.text === name),
  );
  const instance = code?.code.name.text ?? '';
  if (isOnNodes && lowered.instances.some((one) => one.name === instance)) {
    const processes = layout.processesOf({ instance });
    const all = perProcess(layout, processes, ({ locals }) => locals[name] as Data);
    return code?.ids?.isChoice ? all : (stateOf) => apply(all(stateOf), processes[0]?.self as Data);
  }
  throw new TlaError(
    span,
    `nodes do not hold ${name}; a predicate in the deployment section can read pc, process locals, and variables whose resource is "variable"`,
  );
};

/** The predicate in `entry`, for a cluster of `nodes`. Throws a `TlaError`. */
export const predicateIn = (entry: Entry, layout: ClusterLayout, nodes: readonly EndPoint[]): ClusterPredicate => {
  const { lowered } = layout.deployment;
  const collectors = new Map<string, (stateOf: StateOf) => Data>();
  const lowering = lowered.lowering((name, span) => {
    if (!collectors.has(name)) collectors.set(name, collectorOf(layout, name, span));
    return stateAt({ kind: 'variable', name });
  });
  const test = lowering.test(resolveExpression(entry.expression(), lowered.spec.deploymentScope), new Map());
  for (const name of lowering.constants.keys()) layout.formulas.constant(name);
  const holds = layout.formulas.evaluator.function(test);
  return (stateOf) => {
    const values = Array.from(collectors, ([name, collect]) => [
      name,
      collect((node) => stateOf(nodes[node - 1] as EndPoint)),
    ]);
    return holds({ ...noContext, variables: Object.fromEntries(values) }) === true;
  };
};
