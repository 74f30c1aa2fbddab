/**
 * A fingerprint of behavior: generated requests, with digests of their replies and effects. A hash of the source would
 * miss imports, and object to comments. The requests themselves are stored, so their generator may change.
 */

import { getHeapStatistics } from 'node:v8';
import { changeDigest } from '../../../node/storage/change-digest.js';
import { Random } from '../../../platform/random.js';
import { printable } from '../../../platform/text/printable.js';
import { Probe, underProbe } from '../../../protocol/purity/ambient.js';
import { ignoringHiddenWrites } from '../../../protocol/purity/caught-writes.js';
import { endsWithin, stepMsMaxDefault } from '../../../refinement/ends-within.js';
import type { Around } from '../../../services/modules/late-require.js';
import { E } from '../../../spec/prelude.js';
import type { Fingerprint, SampleSet, Sequence } from '../fingerprint.js';
import { takeOutsideUse } from './sealed-copy.js';
import { migration, type Run, type Subject } from './subjects.js';

const samplesMax = 600;
const sequencesMax = 200;
const cpuMsMax = 1000;

/** A generated argument can make a request loop or allocate without end. Such requests are not sampled. */
const sequenceMsMax = 100;
const heapBytesMax = 32 * 1024 * 1024;

const outside = 'it used something outside its module';
const unending = 'it does not end';

const interrupted = new WeakSet<Subject>();

/** Whether a sample was aborted halfway. That can leave a library half loaded, with other results. */
export const wasInterrupted = (subject: Subject): boolean => interrupted.has(subject);

const cpuMs = (): number => process.cpuUsage().user / 1000;
const heapBytes = (): number => getHeapStatistics().used_heap_size;

/**
 * Runs user code with fixed clocks, and returns what stopped it, if anything. `around` stays outside the watchdog,
 * which could otherwise stop it halfway through its changes to the global object.
 */
export const contained = (
  msMax: number,
  level: number,
  work: () => void,
  around: Around = (call) => call(),
): string | undefined => {
  takeOutsideUse();
  try {
    // Stored samples must keep their results.
    const run = (): boolean => ignoringHiddenWrites(() => endsWithin(msMax, work));
    const hasEnded = underProbe(new Probe(level), around<boolean>, [run]);
    return hasEnded ? undefined : unending;
  } catch (error) {
    return error instanceof Error ? error.message : 'it threw';
  }
};

/** The result of a request that called a stub says nothing about the real code, so such a request fails. */
const send = (run: Run, line: string): ReturnType<Run['send']> => {
  const sent = E.tryCatch(() => run.send(line), E.toError);
  if (takeOutsideUse() !== undefined) throw new Error(outside);
  if (E.isLeft(sent)) throw sent.left;
  return sent.right;
};

const initialOf = (subject: Subject, level = 0): number | null => {
  let digest: number | null = null;
  contained(
    stepMsMaxDefault,
    level,
    () => {
      digest = changeDigest(undefined, subject.start(false).initial);
    },
    subject.around,
  );
  return digest;
};

/** How many samples of a sequence the code reproduces, and what stopped it then. */
const reproduced = (subject: Subject, sequence: Sequence, isStrict: boolean): readonly [number, string | undefined] => {
  let count = 0;
  const failure = contained(
    stepMsMaxDefault,
    Number(isStrict),
    () => {
      const run = subject.start(isStrict);
      for (const [line, digest] of sequence) {
        if (send(run, line).digest !== digest && !(subject.ignoresReads && subject.isRead?.(line))) return;
        count++;
      }
    },
    subject.around,
  );
  return [count, failure];
};

/** The lines of one sequence that have ended, and the samples before the first that failed. */
interface Attempt {
  readonly lines: string[];
  readonly sequence: [string, number][];
}

/** Runs the requests `names` in order. It stops at the first that fails, unless `isDamaged`. */
const attempted = (subject: Subject, random: Random, names: readonly string[], isDamaged: boolean): Attempt => {
  const attempt: Attempt = { lines: [], sequence: [] };
  let fill = (): void => undefined;
  // Copying a large initial state does not count against the requests' time.
  contained(
    stepMsMaxDefault,
    0,
    () => {
      const [run, lineFor] = [subject.start(false), subject.generator(random)];
      const heapLimit = heapBytes() + heapBytesMax;
      fill = () => {
        let last: unknown;
        for (const name of names) {
          const line = lineFor(name, last);
          const sent = E.tryCatch(() => send(run, line), E.toError);
          if (heapBytes() > heapLimit || (E.isLeft(sent) && !isDamaged)) return;
          attempt.lines.push(line);
          if (E.isLeft(sent)) continue;
          attempt.sequence.push([line, sent.right.digest]);
          last = sent.right.reply;
        }
      };
    },
    subject.around,
  );
  if (contained(sequenceMsMax, 0, fill, subject.around) === unending) interrupted.add(subject);
  return attempt;
};

/** The samples of `lines` on `copy`, up to the first that fails. It has the time to load a library. */
const measured = (copy: Subject, lines: readonly string[]): Sequence => {
  const sequence: [string, number][] = [];
  const work = (): void => {
    const run = copy.start(false);
    for (const line of lines) sequence.push([line, send(run, line).digest]);
  };
  if (contained(stepMsMaxDefault, 0, work, copy.around) === unending) interrupted.add(copy);
  return sequence;
};

/**
 * Requests that fail or are not deterministic are left out, so that they can be repaired.
 * After an abort, `subject` may have a half-loaded library and disagree with `copy` on everything, which would leave no
 * sample. It then only finds requests that end, and `copy` gives their results.
 */
const newSet = (subject: Subject, copy: Subject, sharesDamage: boolean): SampleSet => {
  const { names } = subject;
  const random = new Random(1);
  const sequences: Sequence[] = [];
  let endMs = cpuMs() + cpuMsMax;
  let isCopyWarm = false;
  let suspects: readonly string[] = [];
  for (let i = 0, count = 0; i < sequencesMax && count < samplesMax && (i < 4 || cpuMs() < endMs); i++) {
    const weighted = names
      .filter((name) => !suspects.includes(name) || random.chance(0.3))
      .flatMap((name) => Array<string>(random.pick([1, 1, 4])).fill(name));
    if (weighted.length === 0) continue;
    const plan = Array.from({ length: i % 8 === 3 ? 120 : 20 }, () => random.pick(weighted));
    const isDamaged = sharesDamage || wasInterrupted(subject);
    const attempt = attempted(subject, random.fork(), plan, isDamaged);
    const sequence = isDamaged ? measured(copy, attempt.lines) : attempt.sequence;
    if (wasInterrupted(copy)) break;
    // The copy has now loaded its libraries, which must not use up the time for samples.
    if (isDamaged && !isCopyWarm && sequence.length > 0) endMs = Math.max(endMs, cpuMs() + cpuMsMax / 2);
    isCopyWarm ||= isDamaged && sequence.length > 0;
    const [length] = reproduced(copy, sequence, true);
    suspects = [...suspects.filter((name) => !weighted.includes(name)), ...plan.slice(length, length + 1)];
    if (length > 0) sequences.push(sequence.slice(0, length));
    count += length;
  }
  return { names, sequences };
};

/**
 * A later set does not apply to code that lacks its requests: a deployment that added them can be rolled back. Nor does
 * a migration, once the version before it is retired.
 */
const setsFor = ({ names }: Subject, { sets }: Fingerprint): readonly SampleSet[] =>
  sets.filter((set, i) => set.names.every((name) => names.includes(name) || (i === 0 && name !== migration)));

/**
 * The fingerprint of `subject`, which matches `known` if that is given. `copy` is a second copy of the same code.
 * `sharesDamage` says that a sample was aborted in another version with the same libraries.
 */
export const fingerprintOf = (
  subject: Subject,
  copy: Subject,
  known?: Fingerprint,
  sharesDamage = false,
): Fingerprint => {
  if (known === undefined) {
    const initial = initialOf(subject);
    return { initial: initial === initialOf(copy, 1) ? initial : null, sets: [newSet(subject, copy, sharesDamage)] };
  }
  // An empty set, which an aborted sample could leave in release 0.7.0, covers nothing.
  const sets = setsFor(subject, known).filter(({ sequences }) => sequences.length > 0);
  const isCovered = subject.names.every((name) => sets.some(({ names }) => names.includes(name)));
  return { ...known, sets: isCovered ? sets : [...sets, newSet(subject, copy, sharesDamage)] };
};

const shown = (sequence: Sequence): string =>
  `${sequence.length > 4 ? '...; ' : ''}${sequence
    .slice(-4)
    .map(([line]) => printable(line.slice(0, 80)))
    .join('; ')}`;

/** How the code differs from the fingerprint, as a clause; `undefined` if it does not. */
export const differenceFrom = (subject: Subject, known: Fingerprint): string | undefined => {
  if (known.initial !== null && known.initial !== initialOf(subject)) return 'the initial state is different';
  let shortest: Sequence | undefined;
  for (const sequence of setsFor(subject, known).flatMap(({ sequences }) => sequences)) {
    const tried = sequence.slice(0, shortest && shortest.length - 1);
    const [count, failure = ''] = reproduced(subject, tried, false);
    // The depth of the stack differs between runs of the same code. Release 0.4.0 also sampled outside effects.
    if (count < tried.length && failure !== outside && !/\bstack\b/.test(failure))
      shortest = sequence.slice(0, count + 1);
  }
  if (shortest === undefined) return undefined;
  const name = subject.nameOf(shortest.at(-1)?.[0] ?? '');
  return subject.isDeclared && !subject.names.includes(name)
    ? `the request "${name}" is missing`
    : `the request "${printable(name)}" has another result or effect (sample: ${shown(shortest)})`;
};

/** For comparisons between nodes. A read runs on one replica, and may name it. */
export const withoutReads = (subject: Subject): Subject => ({ ...subject, ignoresReads: true });

/** `other` without the sequences that `own` has too. Equal code has few left, so a running node can try them. */
export const beyond = (own: Fingerprint | undefined, other: Fingerprint): Fingerprint => {
  const known = new Set(own?.sets.flatMap(({ sequences }) => sequences.map((one) => JSON.stringify(one))));
  const isNew = (sequence: Sequence): boolean => !known.has(JSON.stringify(sequence));
  return { ...other, sets: other.sets.map((set) => ({ ...set, sequences: set.sequences.filter(isNew) })) };
};

/** Like `differenceFrom`, for all versions of a service, oldest first. */
export const differenceAmong = (subjects: readonly Subject[], known: readonly Fingerprint[]): string | undefined =>
  subjects.length === known.length
    ? subjects.map((subject, i) => differenceFrom(subject, known[i] as Fingerprint)).find(Boolean)
    : 'it has other versions';
