/**
 * The child process of one trial: it receives a plant's patches and a range of seeds, simulates them, and sends back
 * what the checks reported. It imports patched code only after the hooks are registered.
 */
import { registerPatches } from './plant-hooks.js';
import { preloadFramework } from './preload.js';
import type { Trial, TrialAnswer } from './trial.js';

const answerTo = async (trial: Trial): Promise<TrialAnswer> => {
  await preloadFramework(trial.patches, true);
  registerPatches(trial.patches);
  try {
    const { runTrial } = await import('./trial-runs.js');
    return await runTrial(trial);
  } catch (error) {
    return { failure: (error instanceof Error ? error.message : String(error)).split('\n')[0] ?? '' };
  }
};

process.once('message', async (trial: Trial) => {
  process.send?.(await answerTo(trial), undefined, undefined, () => process.exit(0));
});
process.once('disconnect', () => process.exit(1));
