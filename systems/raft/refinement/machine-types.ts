/** The types of `raft(stateMachine)` in one bundle. */
import type { ActionStep, Bundle } from '../../../src/index.js';
import type { MachineServer } from '../protocol/machine.js';
import type { MachineConstants, MachineMessage } from '../shared/machine.js';
import type { Execution, MachineSpec } from '../spec.js';
import type { WithHistory } from './invariants.js';

/** `A` is the machine's state. */
export type MachineTypes<A> = Bundle<
  MachineConstants,
  unknown,
  MachineServer<A>,
  MachineMessage,
  ActionStep<MachineMessage>,
  WithHistory,
  MachineSpec<A>,
  Execution
>;
