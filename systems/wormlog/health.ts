/** What operators see of a WormLog node. The stack adds the members and the size of the registers. */
import type { NodeHealth } from '../../src/refinement/index.js';

/** Host and protocol name these fields alike. */
interface Observed {
  readonly sequencer: { readonly mode: string } | null;
  readonly tasks: { readonly size: number };
}

export const health = ({ sequencer, tasks }: Observed): NodeHealth => ({
  ...(sequencer !== null && { role: sequencer.mode === 'serving' ? 'sequencer' : `sequencer (${sequencer.mode})` }),
  owed: 0,
  figures: { log_tasks: [tasks.size, 'Requests and sequencer tasks in flight on this node'] },
});
