/** The invariants of `raft(stateMachine)`, and how its committed entries refine the spec. */
import { E, O } from '../../../src/protocol/index.js';
import {
  type ClusterInvariant,
  type ClusterModel,
  type Evidence,
  equalValues,
  everyHost,
} from '../../../src/refinement/index.js';
import type { MachineServer } from '../protocol/machine.js';
import { commandCodec, type Executable, type MachineConstants, type MachineMessage } from '../shared/machine.js';
import { type Execution, type MachineSpec, machineService } from '../spec.js';
import { type Committed, noHistory, rememberRaft } from './history.js';
import { raftInvariants, type WithHistory } from './invariants.js';

/** A state machine with its name and its own invariants. */
export interface CheckedMachine<A> extends Executable<A> {
  readonly name: string;
  readonly invariants?: Readonly<Record<string, (state: A) => Evidence>>;
}

type Invariant<A> = ClusterInvariant<MachineServer<A>, MachineMessage, WithHistory>;

/** The model of a cluster, for its judge. */
export const machineCluster = <A>(
  machine: CheckedMachine<A>,
  { nodes }: MachineConstants,
): ClusterModel<MachineServer<A>, MachineMessage, WithHistory, MachineSpec<A>, Execution> => {
  const service = machineService(machine.name, machine, nodes);
  /** Entries without a request, and repeated requests, are no steps of the spec. */
  const run = (from: MachineSpec<A>, committed: readonly Committed[], last = committed.length) => {
    const steps: Execution[] = [];
    let spec = from;
    for (let index = from.index + 1; index <= last; index++) {
      const { data, stamp } = (committed[index - 1] as Committed).entry;
      const command = commandCodec.decode(data);
      if (E.isLeft(command)) continue;
      const step = { ...command.right, index, timeMs: stamp };
      const next = service.next(spec, step);
      if (O.isNone(next)) continue;
      steps.push(step);
      spec = next.value;
    }
    return { spec, steps };
  };
  const correct: Invariant<A> = everyHost(
    'StateMachineCorrect',
    'verdi-raft',
    ({ raft, machine: own }, host, { history }) => {
      const { spec } = run(service.init, history.raft.committed, raft.applied);
      const isCorrect =
        equalValues([spec.app, spec.usage], [own.app, own.usage]) &&
        spec.replies.size === own.count &&
        spec.time === own.time;
      return isCorrect ? undefined : { host, applied: raft.applied };
    },
  );
  return {
    history: () => ({ raft: noHistory() }),
    remember: (history, change) => rememberRaft(history.raft, change),
    invariants: [
      ...raftInvariants<MachineServer<A>, MachineMessage, WithHistory>(),
      // This check replays the whole log, so it runs only from scratch and after a snapshot has replaced the state.
      {
        ...correct,
        checkChange: (cluster, change) =>
          change.before?.raft.inbound?.at === null ? correct.checkChange(cluster, change) : E.right(undefined),
      },
      ...Object.entries(machine.invariants ?? {}).map(
        ([name, predicate]): Invariant<A> => everyHost(name, machine.name, (s) => predicate(s.machine.app)),
      ),
    ],
    refinement: {
      service,
      steps: ({ history }, _, spec) => run(spec, history.raft.committed).steps,
      abstract: ({ history }) => run(service.init, history.raft.committed).spec,
    },
  };
};
