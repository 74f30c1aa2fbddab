/** Compares the code that a node has loaded with records of other code. */

import { declareVersionAdvice, type UserCode } from '../../../refinement/user-code.js';
import type { Fingerprint } from '../fingerprint.js';
import type { CodeRecord } from './code-file.js';
import { type Layout, messageLayout, misreadings, requestLayout } from './layout.js';
import { runtimeAdvice } from './runtime.js';
import type { SampledCode } from './sampled-code.js';
import { beyond, differenceFrom, fingerprintOf, wasInterrupted, withoutReads } from './samples.js';
import { type Subject, serviceIn } from './subjects.js';

/** A way in which the loaded code differs from a record. */
export interface CodeChange {
  /** Whether clients would notice it too, and not only other nodes. */
  readonly misleadsClients: boolean;
  readonly words: string;
  readonly advice: string;
}

const orderAdvice = 'Restore the order and the names, and add new requests, messages and fields at the end';

export class LoadedCode<C> {
  requests: Layout;
  readonly #messages: Layout;
  readonly #subjects: readonly Subject[];
  readonly #sampled: SampledCode;
  readonly #fresh: Fingerprint[] = [];
  readonly #differences = new WeakMap<Fingerprint, string | undefined>();

  constructor(code: UserCode<C, never, never>, constants: C, sampled: SampledCode) {
    const service = serviceIn(code, constants);
    this.requests = service === undefined ? {} : requestLayout(service, code.requestSchema);
    this.#messages = code.peerSchema === undefined ? {} : messageLayout(code.peerSchema);
    this.#subjects = sampled.subjects;
    this.#sampled = sampled;
  }

  /** New samples of each version, oldest first. */
  get fresh(): readonly Fingerprint[] {
    return this.#subjects.map((_, i) => this.#fingerprint(i, undefined));
  }

  /** Whether a difference from `record` may be one between two kinds of copies. Call it after `changeFrom`. */
  maySampleDifferently({ sampler }: CodeRecord): boolean {
    return sampler !== this.#sampled.sampler && this.#sampled.dependsOnSampler();
  }

  /** Whether it has a later version that `record` lacks, or that was edited since. */
  hasNewVersion(record: CodeRecord): boolean {
    return this.#subjects.slice(1).some((subject) => this.#matching(subject, [record]) === undefined);
  }

  /** The most serious change. Versions above `activeVersion` have executed nothing, so they may change freely. */
  changeFrom(record: CodeRecord, activeVersion: number): CodeChange | undefined {
    const [behavior] = this.#subjects.flatMap((subject, i) => {
      const words = i === 0 || subject.version <= activeVersion ? this.#difference(subject, record) : undefined;
      if (words === undefined) return [];
      return this.#subjects.length > 1 ? `in version ${subject.version}, ${words}` : words;
    });
    // A new name in an old position is a refactoring, as long as the samples give the same results.
    const misread = (was: Layout, is: Layout): string | undefined =>
      misreadings(was, is).find(({ change }) => change === 'moved' || (change === 'renamed' && behavior))?.words;
    const request = misread(record.requests, this.requests);
    if (request) return { misleadsClients: true, words: `in an old client's call, ${request}`, advice: orderAdvice };
    if (behavior)
      return { misleadsClients: false, words: behavior, advice: runtimeAdvice(record) + declareVersionAdvice };
    const message = misread(record.messages, this.#messages);
    return message ? { misleadsClients: false, words: `in a message, ${message}`, advice: orderAdvice } : undefined;
  }

  /** How any version differs from a peer's samples of the same text, as a clause. `own` is this code's record. */
  disagreement(peer: CodeRecord, own?: CodeRecord): string | undefined {
    for (const subject of this.#subjects) {
      const known = peer.fingerprints[subject.version];
      const untried = known && beyond(own?.fingerprints[subject.version], known);
      const words = untried && differenceFrom(withoutReads(this.#intact(subject)), untried);
      if (words !== undefined) return words;
    }
    return undefined;
  }

  /**
   * Its own record. It keeps what still applies of `earlier`, so that a series of edits is compared with the first
   * code.
   */
  record(earlier: readonly CodeRecord[]): CodeRecord {
    const fingerprints = this.#subjects.map((subject, i) => [
      subject.version,
      this.#fingerprint(i, this.#matching(subject, earlier)),
    ]);
    return {
      sampler: this.#sampled.sampler,
      runtime: process.versions.node,
      requests: { ...earlier[0]?.requests, ...this.requests },
      messages: this.#messages,
      fingerprints: Object.fromEntries(fingerprints),
    };
  }

  #fingerprint(index: number, known: Fingerprint | undefined): Fingerprint {
    const take = (): Fingerprint =>
      fingerprintOf(
        this.#subjects[index] as Subject,
        this.#sampled.copies[index] as Subject,
        known,
        this.#subjects.some(wasInterrupted),
      );
    if (known !== undefined) return take();
    this.#fresh[index] ??= take();
    return this.#fresh[index];
  }

  /** The second copy only repeats samples that have ended. All versions of one copy share their libraries. */
  #intact(subject: Subject): Subject {
    const second = this.#subjects.some(wasInterrupted) && this.#sampled.copies[this.#subjects.indexOf(subject)];
    return second || subject;
  }

  #matching(subject: Subject, records: readonly CodeRecord[]): Fingerprint | undefined {
    const { version } = subject;
    return records.find((one) => version in one.fingerprints && !this.#difference(subject, one))?.fingerprints[version];
  }

  #difference(subject: Subject, { fingerprints }: CodeRecord): string | undefined {
    const known = fingerprints[subject.version];
    if (known !== undefined && !this.#differences.has(known))
      this.#differences.set(known, differenceFrom(this.#intact(subject), known));
    return known && this.#differences.get(known);
  }
}
