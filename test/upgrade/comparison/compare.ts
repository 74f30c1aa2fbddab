/** Sends two builds the same episodes, and compares their replies and their memory (CONTRIBUTING.md). */
import { inspect, isDeepStrictEqual } from 'node:util';
import { Random } from '../../../src/platform/random.js';
import { type Build, Side } from './side.js';
import type { Episode, Exchange, Restart, Scale, Subject } from './subject.js';

/** The first differing replies of an episode, shortened. */
export interface Difference {
  readonly episode: string;
  readonly request: string;
  readonly expected: string;
  readonly actual: string;
}

/** The build whose replies count as right, and the one to judge. */
export interface Builds {
  readonly reference: Build;
  readonly candidate: Build;
}

/** What a comparison found. Memory is the peak of a node's resident memory. */
export interface Report {
  readonly differences: readonly Difference[];
  readonly referenceMebibytes: number;
  readonly candidateMebibytes: number;
}

/** Episodes, each with the restart before its reads, if any. Each call of a stream must give the same ones. */
export type Stream<Request> = () => Iterable<readonly [Episode<Request>, Restart | undefined]>;

/** The generated episodes of a seed. The given number of them have a restart. */
export const generated = <Request>(subject: Subject<Request>, seed: number, scale: Scale, restarts: number) =>
  function* (): ReturnType<Stream<Request>> {
    const random = new Random(seed);
    const period = Math.floor(scale.episodes / restarts);
    for (let n = 1; n <= scale.episodes; n++) {
      const episode = subject.episode(random.fork(), scale);
      const signal = (n / period) % 2 === 1 ? 'SIGKILL' : 'SIGTERM';
      yield [
        { ...episode, name: `seed ${seed}, episode ${n}: ${episode.name}` },
        n % period === 0 ? signal : undefined,
      ];
    }
  };

/** Fills the node, and restarts it. */
export const filling =
  <Request>(subject: Subject<Request>, count: number): Stream<Request> =>
  () => [[subject.filling(count), 'SIGKILL']];

const brief = (value: unknown): string =>
  inspect(value, { breakLength: Infinity, compact: true, depth: 4, maxArrayLength: 6, maxStringLength: 250 }).slice(
    0,
    600,
  );

const repliesOf = async <Request>(side: Side<Request>, episode: Episode<Request>, restart: Restart | undefined) => {
  const replies = await side.run(episode.requests);
  if (restart !== undefined) await side.restart(restart);
  return [...replies, ...(await side.run(episode.reads))];
};

const firstUnequal = (exchanges: readonly Exchange[]): Exchange | undefined =>
  exchanges.find(({ expected, actual }) => !isDeepStrictEqual(expected, actual));

const outcomeOf = (result: PromiseSettledResult<unknown>): string =>
  result.status === 'fulfilled' ? 'the node went on' : `the node failed: ${result.reason}`;

/** A busy machine can cause a timeout or a peak of memory, so these count only if this many runs in a row have them. */
const attemptsMax = 3;

const timeout = /timed out|time limit|within \d+ ms|did not answer|deadline/i;

/** The nodes of both builds. */
class Pair<Request> {
  readonly #subject: Subject<Request>;
  readonly reference: Side<Request>;
  readonly candidate: Side<Request>;
  #needsNodes = true;

  constructor(subject: Subject<Request>, builds: Builds) {
    this.#subject = subject;
    this.reference = new Side(subject, builds.reference);
    this.candidate = new Side(subject, builds.candidate);
  }

  /** Runs an episode. A node that fails counts as a difference. */
  async differenceIn(episode: Episode<Request>, restart: Restart | undefined): Promise<Difference | undefined> {
    if (this.#needsNodes)
      for (const started of await this.#onBoth((side) => side.start()))
        if (started.status === 'rejected') throw started.reason;
    const startMs = Date.now();
    const [old, current] = await this.#onBoth((side) => repliesOf(side, episode, restart));
    let found: Exchange | undefined;
    if (old.status === 'fulfilled' && current.status === 'fulfilled') {
      const exchanges = [...episode.requests, ...episode.reads].map((request, i) => ({
        request,
        expected: old.value[i],
        actual: current.value[i],
      }));
      found = (this.#subject.firstDifference ?? firstUnequal)(exchanges, Date.now() - startMs);
      this.#needsNodes = found !== undefined && this.#subject.resets !== true;
    } else {
      found = { request: restart ?? 'any', expected: outcomeOf(old), actual: outcomeOf(current) };
      this.#needsNodes = true;
    }
    if (found === undefined) return undefined;
    const { request, expected, actual } = found;
    return { episode: episode.name, request: brief(request), expected: brief(expected), actual: brief(actual) };
  }

  async stop(): Promise<void> {
    await this.#onBoth((side) => side.stop());
  }

  #onBoth<A>(work: (side: Side<Request>) => Promise<A>) {
    return Promise.allSettled([work(this.reference), work(this.candidate)]);
  }
}

/** Runs a stream on both builds. */
export const compare = async <Request>(
  subject: Subject<Request>,
  builds: Builds,
  stream: Stream<Request>,
): Promise<Report> => {
  const pair = new Pair(subject, builds);
  const differences: Difference[] = [];
  try {
    for (const [episode, restart] of stream()) {
      let found = await pair.differenceIn(episode, restart);
      for (let attempts = 1; attempts < attemptsMax && found && timeout.test(found.expected + found.actual); attempts++)
        found = await pair.differenceIn(episode, restart);
      if (found !== undefined) differences.push(found);
    }
  } finally {
    await pair.stop();
  }
  const { reference, candidate } = pair;
  return { differences, referenceMebibytes: reference.peakMebibytes, candidateMebibytes: candidate.peakMebibytes };
};

/** The candidate may need `factor` times the memory of the reference, and `mebibytes` more. */
export interface Tolerance {
  readonly factor: number;
  readonly mebibytes: number;
}

/** Whether the candidate needed more memory than that. */
export const exceeds = (report: Report, { factor, mebibytes }: Tolerance): boolean =>
  report.candidateMebibytes > factor * report.referenceMebibytes + mebibytes;

/** Repeats a comparison while its memory exceeds the tolerance. The differences are those of the first run. */
export const confirmed = async (run: () => Promise<Report>, tolerance: Tolerance): Promise<Report> => {
  const first = await run();
  let last = first;
  for (let attempts = 1; attempts < attemptsMax && exceeds(last, tolerance); attempts++) last = await run();
  return { ...last, differences: first.differences };
};
