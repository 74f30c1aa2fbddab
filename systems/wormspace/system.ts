/** WormSpace as one value. The parameter `registers` chooses between its two implementations. */
import { systemOf, type TypesOf } from '../../src/index.js';
import { core } from './core.js';

/** Write-once registers, replicated by Paxos or along a chain. */
export const wormspace = systemOf<TypesOf<typeof core>>({ ...core.parts, tools: () => import('./tools/tools.js') });
