/** The monitor of a node of `raft(stateMachine)`. This file is trusted. */
import type { MonitorLink } from '../../../src/refinement/index.js';
import { raftMonitor } from '../proof/monitor.js';
import { applications } from '../protocol/machine.js';
import type { MachineTypes } from './machine-types.js';

/** Raft's monitor, with a plain state machine as its front. Reads go through the log. */
export const machineMonitor = <A>(protocol: object): MonitorLink<MachineTypes<A>> =>
  raftMonitor<MachineTypes<A>>(protocol, {
    machine: (s) => s.machine,
    isContact: (s, node) => s.constants.nodes.includes(node),
    applied: ({ before, after }) => {
      const application = applications.get(after);
      if (application?.from !== before.machine || application.machine !== after.machine)
        throw new Error('the replicated state is not the result of applying one entry');
      return application.entry;
    },
    answered: ({ after, sends }) => {
      for (const { target, message } of sends)
        if (message.tag === 'reply' && message !== after.machine.replies.get(target))
          throw new Error('a reply is for a request that was not executed');
      return 0;
    },
  });
