/** The snapshot of any inner host: its whole state in the head, in the form in which checkpoints hold it. */
import { E } from '../../../../src/protocol/index.js';
import { fromPlain, type HostRefinement, type HostTypes, toPlain } from '../../../../src/refinement/index.js';
import type { StateImage } from '../../protocol/groups/entries.js';
import type { Image } from '../../shared/core.js';
import { noPieces } from '../../shared/machine.js';

/** The image of a state that is already in its stored form. */
export const wholeImageOf = (stored: unknown): Image => ({
  head: new TextEncoder().encode(JSON.stringify(toPlain(stored))),
  app: null,
});

/** The image of states that are stored as `stored` says. */
export const wholeImage = (stored: HostRefinement<HostTypes>['trace']): StateImage<unknown> => ({
  capture: (state) => wholeImageOf(stored.strip(state)),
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
