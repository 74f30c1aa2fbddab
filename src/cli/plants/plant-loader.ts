/**
 * Preloaded (`node --import`) into a process that runs with a planted bug: registers the hooks that patch the built
 * code in memory.
 */
import { registerPatches } from '../../tools/campaign/plants/plant-hooks.js';
import { preloadFramework } from '../../tools/campaign/plants/preload.js';
import { patchesOf } from './plants.js';

const patches = await patchesOf(process.env.IRONKEEL_PLANT ?? '');
await preloadFramework(patches, ['simulate', 'replay'].includes(process.argv[2] ?? ''));
registerPatches(patches);
