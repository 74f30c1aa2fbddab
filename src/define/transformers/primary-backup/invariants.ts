/** Why a primary and its backup behave like one machine. */
import { type ClusterModel, everyHost, ofHistory } from '../../../refinement/cluster/cluster.js';
import { equalValues } from '../../../refinement/values/index.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { O } from '../../../spec/prelude.js';
import type { StateMachine } from '../state-machine.js';
import { type Copy, copyAfter } from './copy.js';
import type { Entry, PairConstants, PairMessage } from './messages.js';
import type { PairNode } from './protocol.js';
import { type PairSpec, pairService } from './spec.js';

interface LoggedEntry<A> extends Copy<A> {
  readonly entry: Entry;
}

/** Ghost: the entries that the primary sent to the backup, in order, each with the machine's state after it. */
export interface PairHistory<A> {
  readonly log: LoggedEntry<A>[];
}

const source = 'Verdi, PLDI 2015: primary-backup';

export const pairCluster = <A>(
  machine: StateMachine<A>,
  { nodes }: PairConstants,
): ClusterModel<PairNode<A>, PairMessage, PairHistory<A>, PairSpec<A>, Entry> => {
  type Invariant = ReturnType<typeof everyHost<PairNode<A>, PairMessage, PairHistory<A>>>;
  const [primary, backup] = nodes as [EndPoint, EndPoint];
  const service = pairService(machine, primary);
  const stateAfter = ({ log }: PairHistory<A>, count: number): A | undefined =>
    count === 0 ? machine.initial : log[count - 1]?.machine;
  const entries = ({ log }: PairHistory<A>, from = 0, to = 0): readonly Entry[] =>
    log.slice(from, to).map(({ entry }) => entry);
  return {
    history: () => ({ log: [] }),
    remember: (history, { host, sends }) => {
      for (const { message } of sends) {
        if (host !== primary || message.tag !== 'replicate' || message.index !== history.log.length + 1) continue;
        const { entry } = message;
        const [copy] = copyAfter(machine, history.log.at(-1) ?? service.init, entry);
        history.log.push({ entry, ...copy });
      }
    },
    invariants: [
      ofHistory('the backup is level with the primary, or one ahead', source, ({ hosts }) => {
        const [first, second] = [hosts.get(primary)?.count ?? 0, hosts.get(backup)?.count ?? 0];
        return second === first || second === first + 1 ? undefined : { primary: first, backup: second };
      }),
      everyHost("a node's machine is the result of the replicated requests", source, (node, host, { history }) =>
        equalValues(node.machine, stateAfter(history, node.count)) ? undefined : { host, count: node.count },
      ),
      ...Object.entries(machine.invariants ?? {}).map(
        ([name, check]): Invariant => everyHost(name, machine.name, (node) => check(node.machine)),
      ),
    ],
    refinement: {
      service,
      steps: ({ history }, { host, before, after }) =>
        host === primary ? entries(history, before?.count, after?.count) : [],
      abstract: ({ hosts, history }) =>
        entries(history, 0, hosts.get(primary)?.count).reduce(
          (spec, entry) => O.toUndefined(service.next(spec, entry)) ?? spec,
          service.init,
        ),
    },
  };
};
