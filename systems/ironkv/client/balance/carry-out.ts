/** Makes the moves of a plan, as long as the plan still suits the cluster. */

import { setTimeout as sleep } from 'node:timers/promises';
import { E } from '../../../../src/spec/prelude.js';
import { bytesOfKey } from '../../shared/commands.js';
import type { Administrator } from '../administrator.js';
import { contains, freeOf, type Move, overlap, roomOf, sumOf } from './owners.js';
import { moving, type Survey, type Surveyor } from './surveyor.js';

/** The clients that carry out a plan. */
export interface Movers {
  readonly administrator: Pick<Administrator, 'shard'>;
  readonly surveyor: Pick<Surveyor, 'survey'>;
  /** How long to wait for the next move. */
  readonly timeoutMs: () => number;
  readonly onMoved?: (move: Move) => void;
}

/** How many moves completed, and what stopped the rest. `isStale`: a new plan may succeed. */
export interface Applied {
  readonly applied: number;
  readonly why?: string;
  readonly isStale?: boolean;
}

const settling = { tries: 20, pauseMs: 100 };

/** A recipient owns a range before its sender learns of that, so the previous move may still be listed. */
const surveyAfterMove = async (surveyor: Movers['surveyor']): ReturnType<Surveyor['survey']> => {
  for (let tries = 1; ; tries++) {
    const survey = await surveyor.survey();
    if (E.isRight(survey) || survey.left !== moving || tries === settling.tries) return survey;
    await sleep(settling.pauseMs);
  }
};

const obstacleTo = (move: Move, { owners }: Survey): string | undefined => {
  const [from, to] = [move.from, move.to].map(({ address }) => owners.find((owner) => owner.address === address));
  if (from === undefined || to === undefined) return `${(from ? move.to : move.from).name} did not answer`;
  if (owners.some((owner) => owner !== from && owner.parts.some((part) => overlap(part, move)))) return moving;
  // Clients may have added to the range during the plan's earlier moves.
  const bytesNow = sumOf(from.parts, (part) => (contains(move, part) ? part.bytes : 0));
  const room = move.reason === 'removal' ? freeOf(to) : roomOf(to);
  return to.isLeaving || Math.max(move.bytes, bytesNow) > room
    ? `${to.name} no longer has room for the next move`
    : undefined;
};

/** Makes the moves in sequence. It measures again before each, because clients and other rebalancers act meanwhile. */
export const carryOut = async (moves: readonly Move[], basis: Survey, movers: Movers): Promise<Applied> => {
  const { administrator, surveyor, timeoutMs, onMoved } = movers;
  for (const [applied, move] of moves.entries()) {
    const now = await (applied === 0 ? surveyor.survey() : surveyAfterMove(surveyor));
    if (E.isLeft(now)) return { applied, why: now.left, isStale: true };
    const why =
      obstacleTo(move, now.right) ?? (applied === 0 && now.right.layout !== basis.layout ? moving : undefined);
    if (why !== undefined) return { applied, why, isStale: true };
    const range = { lo: bytesOfKey(move.lo), hi: move.hi === null ? null : bytesOfKey(move.hi) };
    // Without `owner`, two rebalancers that chose different recipients would take the range from each other.
    const done = await administrator.shard(
      { ...range, owner: move.from.address, recipient: move.to.address },
      timeoutMs(),
    );
    if (E.isLeft(done)) return { applied, why: done.left.message };
    onMoved?.(move);
  }
  return { applied: moves.length };
};
