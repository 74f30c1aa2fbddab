/** Keeps a restore or an audit from hanging on a call of a service that the replicas have skipped. */
import { type AbortedCall, abortClause, type CallLimiter } from '../../refinement/call-limiter.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { E } from '../../spec/prelude.js';
import { runtimeParameterTable } from '../config/runtime-parameters.js';

/** A process has one main thread to watch, so its tools share one limiter. */
let limiter: CallLimiter | undefined;
let aborts = 0;

/** How many calls the tools of this process have aborted. */
export const toolAborts = (): number => aborts;

const onCallAborted = ({ call, cause }: AbortedCall): void => {
  aborts++;
  const what = cause === 'time' ? `${call.name} did not return in time` : abortClause(call.name, cause);
  process.stderr.write(`warning: in a batch of the log, ${what}. It fails, as on a replica, and changes nothing.\n`);
};

/** `definition`, whose application fails a call that exceeds the default limits, if it is a service. */
export const withToolLimits = <T extends HostTypes>(definition: SystemDefinition<T>): SystemDefinition<T> => {
  const machineOf = definition.userCode?.machineOf;
  if (machineOf === undefined) return definition;
  return {
    ...definition,
    constantsFor: async (cluster, side) => {
      const constants = await definition.constantsFor(cluster, side);
      const machine = E.isRight(constants) ? machineOf(constants.right) : undefined;
      const code = machine && (await import('../builds/service-code.js')).serviceCodeOf(machine);
      if (code === undefined) return constants;
      const { ProcessLimiter } = await import('./process-limiter.js');
      const [cpuMsMax] = runtimeParameterTable.requestCpuMsMax;
      limiter ??= new ProcessLimiter({ cpuMsMax, directory: undefined, isRestart: false, onCallAborted });
      code.deployment.limiter = limiter;
      code.deployment.abortedInTool ??= new Set();
      return constants;
    },
  };
};
