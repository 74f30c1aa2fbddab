/** Records the transport's hints to a host, and repeats them. */
import type { Links } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';

/**
 * The questions of one step that the transport answered with yes, or with the number that follows. Simulated answers do
 * not change within a step.
 */
export type Hints = readonly string[];

/** Among a step's hints, it says that the host was asked to hand over its leadership before the step. */
export const handOverHint = (successors?: readonly EndPoint[]): string => ['handOver', ...(successors ?? [])].join(' ');

/** The inverse of `handOverHint`; `undefined` if the host was not asked. */
export const handOverIn = (hints: Hints = []): { readonly successors: readonly EndPoint[] | undefined } | undefined => {
  const words = hints.find((hint) => `${hint} `.startsWith('handOver '))?.split(' ');
  return words && { successors: words.length > 1 ? (words.slice(1) as EndPoint[]) : undefined };
};

const answering = (answer: (question: keyof Links, peer: EndPoint) => number): Links => ({
  isSendingTo: (peer) => answer('isSendingTo', peer) > 0,
  hasBacklog: (peer) => answer('hasBacklog', peer) > 0,
  isArrivingFrom: (peer) => answer('isArrivingFrom', peer) > 0,
  isBusy: (peer) => answer('isBusy', peer) > 0,
  windowBytes: (peer) => answer('windowBytes', peer),
});

/** Answers like `links`, and adds to `hints`. */
export const recordingLinks = (links: Links, hints: string[]): Links =>
  answering((question, peer) => {
    const answer = links[question]?.(peer) ?? false;
    if (answer) hints.push(answer === true ? `${question} ${peer}` : `${question} ${peer} ${answer}`);
    return Number(answer);
  });

/** Answers from the hints of the current step. */
export const replayingLinks = (current: () => Hints | undefined): Links =>
  answering((question, peer) => {
    const hint = current()?.find((each) => `${each} `.startsWith(`${question} ${peer} `));
    return hint === undefined ? 0 : Number(hint.split(' ')[2] ?? 1);
  });

/** Whether the run's transport gave no hints at all. Raft then sends snapshots differently, and so must a replay. */
export const lacksLinks = (run: { readonly tier?: string | undefined }): boolean => run.tier === 'light';
