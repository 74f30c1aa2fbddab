/** Records the transport's hints to a host, and repeats them. */
import type { Links } from '../../network/links.js';
import type { EndPoint } from '../../spec/endpoint.js';

/** The questions of one step that the transport answered with yes. Simulated answers do not change within a step. */
export type Hints = readonly string[];

const answering = (answer: (question: keyof Links, peer: EndPoint) => boolean): Links => ({
  isSendingTo: (peer) => answer('isSendingTo', peer),
  hasBacklog: (peer) => answer('hasBacklog', peer),
  isArrivingFrom: (peer) => answer('isArrivingFrom', peer),
});

/** Answers like `links`, and adds to `hints`. */
export const recordingLinks = (links: Links, hints: string[]): Links =>
  answering((question, peer) => {
    const answer = links[question](peer);
    if (answer) hints.push(`${question} ${peer}`);
    return answer;
  });

/** Answers from the hints of the current step. A host must treat the answer no like the absence of hints. */
export const replayingLinks = (current: () => Hints | undefined): Links =>
  answering((question, peer) => current()?.includes(`${question} ${peer}`) === true);
