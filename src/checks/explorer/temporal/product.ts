/** The product of the behavior graph and an automaton. Its nodes are numbered breadth first. */
import type { Graph } from '../components.js';
import { IntList } from '../int-list.js';
import { noParent, type StateTable } from '../state-table.js';
import type { Automaton } from './automaton.js';
import type { BehaviorGraph } from './behavior-graph.js';

/** An edge's label is the index of its letter. */
export interface Product extends Graph {
  /** The model's state in each node. */
  readonly states: Int32Array;
  /** The node from which each node was first reached, or `noParent`. */
  readonly parents: Int32Array;
  /** The eventualities that an edge postpones. */
  readonly postponedBy: (edge: number) => bigint;
}

const nodesPerYield = 64;

export function* productOf<S>(
  graph: BehaviorGraph<S>,
  automaton: Automaton<S>,
  table: StateTable,
): Generator<void, Product> {
  const [states, phases, parents] = [new IntList(), new IntList(), new IntList()];
  const [starts, targets, labels, choices] = [new IntList(), new IntList(), new IntList(), new IntList()];
  /** For each state of the automaton and of the model: the number of the node plus 1, or 0. */
  const numbers: Int32Array[] = [];
  const moveNumbers = new Map<object, number>();
  const postponed: bigint[] = [];

  const nodeOf = (state: number, phase: number, parent: number): number => {
    numbers[phase] ??= new Int32Array(table.size);
    const known = numbers[phase];
    if (known[state] === 0) {
      states.push(state);
      phases.push(phase);
      parents.push(parent);
      known[state] = states.length;
    }
    return (known[state] as number) - 1;
  };

  for (let id = 0; id < table.size && table.parentOf(id) === noParent; id++)
    if (!table.isCut(id)) nodeOf(id, 0, noParent);
  for (let node = 0; node < states.length; node++) {
    starts.push(targets.length);
    const state = states.at(node);
    for (let edge = graph.starts[state] as number; edge < (graph.starts[state + 1] as number); edge++) {
      const label = graph.labels[edge] as number;
      for (const move of automaton.moves(phases.at(node), label)) {
        if (!moveNumbers.has(move)) moveNumbers.set(move, postponed.push(move.postponed) - 1);
        targets.push(nodeOf(graph.targets[edge] as number, move.target, node));
        labels.push(label);
        choices.push(moveNumbers.get(move) as number);
      }
    }
    if (node % nodesPerYield === 0) yield;
  }
  starts.push(targets.length);
  return {
    starts: starts.view(),
    targets: targets.view(),
    labels: labels.view(),
    states: states.view(),
    parents: parents.view(),
    postponedBy: (edge) => postponed[choices.at(edge)] as bigint,
  };
}
