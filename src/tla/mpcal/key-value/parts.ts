/** What a compiled system gains if its requests are those of a key-value store. */
import type { SystemParts } from '../../../define/define-system.js';
import type { Deployment } from '../deployment/deployment.js';
import type { NodeTypes } from '../refinement.js';
import { storeProblem } from './requests.js';

/** The store tool and the Redis gateway. Both are loaded on use. */
export const keyValueParts = ({
  name,
  section,
}: Deployment): Pick<SystemParts<NodeTypes>, 'gateway' | 'tools' | 'capabilities'> => {
  const problem = storeProblem(section.at('clients'));
  return {
    gateway: {
      open: async (parts) => (await import('./gateway.js')).openGateway(name, parts),
      problem: () => problem && `${name} has no Redis gateway, because ${problem}. Change that, or remove --resp`,
    },
    ...(problem === undefined
      ? { tools: async () => ({ store: (await import('./store.js')).storeTool(name) }) }
      : { capabilities: { gateway: { except: 'Its requests are not those of a key-value store.' } } }),
  };
};
