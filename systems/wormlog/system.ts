/** WormLog on WormSpace. The parameter `registers` chooses between Paxos and a chain. */
import { stack, systemOf } from '../../src/index.js';
import { wormspace } from '../wormspace/public/system.js';
import { logLayer } from './layer.js';

/** A shared log. Its tools are added here, because they use the client, which needs the stack. */
export const wormlog = systemOf({ ...stack(logLayer, wormspace).parts, tools: () => import('./tools.js') });
