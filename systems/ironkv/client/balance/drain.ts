/** Moves all keys off a host that is being removed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicNowMs } from '../../../../src/host/real-time.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { E } from '../../../../src/spec/prelude.js';
import type { Administrator } from '../administrator.js';
import { covers, ownedParts } from '../coverage.js';
import { carryOut } from './carry-out.js';
import { planRemoval } from './for-removal.js';
import type { Move } from './owners.js';
import { removalShortage } from './plan.js';
import type { Survey, Surveyor } from './surveyor.js';

const pollMs = 100;

/** A survey in which every member answered. The room of a silent one would be missing from the plan. */
const fullSurvey = async (surveyor: Surveyor): Promise<E.Either<string, Survey>> => {
  const survey = await surveyor.survey();
  if (E.isLeft(survey) || survey.right.silent.length === 0) return survey;
  return E.left(`${survey.right.silent.join(', ')} did not answer`);
};

const movesOff = (host: EndPoint, { owners }: Survey): E.Either<string, readonly Move[]> => {
  const leaver = owners.find(({ address }) => address === host);
  const others = owners.filter((owner) => owner !== leaver && !owner.isLeaving);
  // The cluster itself refuses to remove an unknown host, or the last one.
  if (leaver === undefined || others.length === 0) return E.right([]);
  const moves = planRemoval(leaver, others);
  return moves === undefined ? E.left(removalShortage(leaver, others)) : E.right(moves);
};

/** Why the keys of `host` cannot move to the other hosts, or `undefined` if they can. Waits for moves in progress. */
export const drainObstacle = async (
  surveyor: Surveyor,
  host: EndPoint,
  deadlineMs: number,
): Promise<string | undefined> => {
  for (; ; await sleep(pollMs)) {
    const survey = await fullSurvey(surveyor);
    if (E.isRight(survey)) {
      const moves = movesOff(host, survey.right);
      return E.isLeft(moves) ? moves.left : undefined;
    }
    if (monotonicNowMs() >= deadlineMs) return `${survey.left}, so it is unknown whether the data fits. Try again`;
  }
};

/** Moves the ranges of a leaving host to the others. Returns an error message on failure. */
export const drain = async (
  administrator: Administrator,
  surveyor: Surveyor,
  host: EndPoint,
  deadlineMs: number,
): Promise<string | undefined> => {
  const timeoutMs = (): number => Math.max(1, deadlineMs - monotonicNowMs());
  for (let why: string | undefined; ; await sleep(pollMs)) {
    // The host exits once it is empty, so only the others can confirm that.
    const others = (await administrator.status()).filter(({ address }) => address !== host);
    if (covers(ownedParts(others, '', null), '', null)) return undefined;
    if (why !== undefined && monotonicNowMs() >= deadlineMs) return why;
    const survey = await fullSurvey(surveyor);
    if (E.isLeft(survey)) {
      why = survey.left;
      continue;
    }
    const moves = movesOff(host, survey.right);
    if (E.isLeft(moves)) return moves.left;
    const end = await carryOut(moves.right, survey.right, { administrator, surveyor, timeoutMs });
    if (end.isStale !== true) return end.why;
    why = end.why;
  }
};
