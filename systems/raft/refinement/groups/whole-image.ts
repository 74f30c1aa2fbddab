/** The snapshot of any inner host: its whole state in the head, in the form in which checkpoints hold it. */
import { E } from '../../../../src/protocol/index.js';
import { fromPlain, type HostRefinement, type HostTypes, toPlain } from '../../../../src/refinement/index.js';
import type { StateImage } from '../../protocol/groups/entries.js';
import { noPieces } from '../../shared/machine.js';

/** The image of states that are stored as `stored` says. */
export const wholeImage = (stored: HostRefinement<HostTypes>['trace']): StateImage<unknown> => ({
  capture: (state) => ({ head: new TextEncoder().encode(JSON.stringify(toPlain(stored.strip(state)))), app: null }),
  piece: noPieces.piece,
  restore: (own, head) => {
    try {
      const stripped = fromPlain(JSON.parse(Buffer.from(head).toString()));
      return E.isLeft(stripped) ? undefined : stored.restore(own, stripped.right);
    } catch {
      return undefined;
    }
  },
});
