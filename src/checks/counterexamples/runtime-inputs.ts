/** Names the inputs from a node's own runtime. A system may carry them in a message that means something else. */
import type { Tagged } from '../../refinement/cluster/cluster.js';
import type { SystemDefinition } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { equalValues } from '../../refinement/values/index.js';

/** The meaning of a message from the runtime, or `undefined` if the message speaks for itself. */
export const runtimeInputName = <T extends SystemTypes>(
  { versions }: SystemDefinition<T>,
  input: Tagged,
): string | undefined => {
  if (versions?.switchover === undefined) return undefined;
  const { message, quota } = versions.switchover;
  for (let version = versions.current; version > 0; version--)
    if (equalValues(message(version), input)) return `the switch to protocol version ${version}`;
  for (const bytes of Object.values(input) as unknown[])
    if (typeof bytes === 'number' && quota && equalValues(quota.message(bytes), input))
      return `a memory quota of ${bytes} bytes`;
  return input.tag === 'redirect' ? 'an order to refuse a request' : undefined;
};
