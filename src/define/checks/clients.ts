/** A system's `clients` part, validated for the checkers. */
import { modelNames } from '../../checks/linearizability/index.js';
import { checkedBy } from '../../checks/simulator/users/asking-users.js';
import type { Tagged } from '../../refinement/cluster/cluster.js';
import { ModuleFault } from '../../services/modules/modules.js';
import type { ClientParts } from '../clients/asked-system.js';

/** Modules are loaded without a type check, so a required field can be missing. Throws a `ModuleFault` then. */
export const checkedClients = <M extends Tagged>(parts: ClientParts<M>, asks: readonly string[]): ClientParts<M> => {
  const { model, call, request } = parts;
  if ((model as string) === 'none') {
    const tags = asks.map((asked) => request(asked, 1).tag);
    const byTag: typeof call = ({ message: { tag } }) => (tags.includes(tag) ? { op: tag, args: [] } : undefined);
    return { ...parts, ...checkedBy('none'), call: call ?? byTag };
  }
  if (typeof model === 'string' ? !modelNames.includes(model) : !model)
    throw new ModuleFault(
      `the clients of a system need "model" for the linearizability check, and it is ${JSON.stringify(model)}: choose from ${modelNames.join(', ')}, or write ...checkedBy(yourModel), or ...checkedBy('none') if the service is not linearizable`,
    );
  if (typeof call !== 'function')
    throw new ModuleFault('the clients of a system need "call": a function from a request to an operation of "model"');
  return parts;
};
