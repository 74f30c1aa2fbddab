/**
 * Records what a host learns about its disk, and repeats it. A schedule has no disk, but a host that sees none sends
 * and waits differently, so the steps of a whole run could not be shown without these hints.
 */
import type { SyncProgress, WrappingIo } from '../../host/step/step-io.js';
import type { Hints } from './hints.js';

/** The members of the step I/O that describe the disk. */
export type DiskIo = Pick<WrappingIo<unknown, unknown>, 'durability' | 'syncMs' | 'early'>;

/** A hint is its question and the answer. The answers of a step are repeated in the order in which they were given. */
const prefixOf = (question: string): string => `disk ${question} `;

/** Notes the answers of one host's disk. A host may keep a function and call it in a later step. */
export class DiskRecorder {
  #hints: string[] = [];

  /** Answers like `disk`, and adds to `hints`, which are those of the step that now begins. */
  watch(disk: Partial<DiskIo>, hints: string[]): DiskIo {
    this.#hints = hints;
    const noted = <T>(question: string, answer: T, value = Number(answer)): T => {
      this.#hints.push(`${prefixOf(question)}${value}`);
      return answer;
    };
    const offered = <T>(member: keyof DiskIo, value: T | undefined): T | undefined =>
      value && noted(`has ${member}`, value, 1);
    const { durability, syncMs, early } = disk;
    return {
      get durability() {
        const watched: DiskIo['durability'] = (syncMsMax) => {
          const isDurable = durability?.(syncMsMax);
          return () => noted('isDurable', isDurable?.() === true);
        };
        return offered('durability', durability && watched);
      },
      get syncMs() {
        return offered('syncMs', syncMs && (() => noted('syncMs', syncMs())));
      },
      get early() {
        return offered('early', early && progressOf((question) => noted(question, early[question]()), early));
      },
    };
  }

  /** Ends the step. What the host asks before its next one only decides when that happens. */
  end(): void {
    this.#hints = [];
  }
}

type Requests = Pick<SyncProgress, 'syncStep' | 'wakeAfterSync'>;

const progressOf = (
  answer: (question: Exclude<keyof SyncProgress, keyof Requests>) => number,
  requests: Requests,
): SyncProgress => ({
  step: () => answer('step'),
  durableStep: () => answer('durableStep'),
  recentSyncMs: () => answer('recentSyncMs'),
  pendingSyncMs: () => answer('pendingSyncMs'),
  syncStep: () => requests.syncStep(),
  wakeAfterSync: (step) => requests.wakeAfterSync(step),
});

/** The schedule decides when steps happen. */
const ignored: Requests = { syncStep: () => undefined, wakeAfterSync: () => undefined };

/** Repeats the answers that a `DiskRecorder` has noted. */
export class DiskReplayer {
  #unused: string[] = [];

  /** The disk of the step that now begins. Without hints, there is none. */
  diskOf(hints: Hints): DiskIo {
    this.#unused = [...hints];
    const answer = (question: string): number => {
      const prefix = prefixOf(question);
      const index = this.#unused.findIndex((hint) => hint.startsWith(prefix));
      return index < 0 ? 0 : Number(this.#unused.splice(index, 1)[0]?.slice(prefix.length));
    };
    const has = (member: keyof DiskIo): boolean => hints.includes(`${prefixOf(`has ${member}`)}1`);
    return {
      durability: has('durability') ? () => () => answer('isDurable') > 0 : undefined,
      syncMs: has('syncMs') ? () => answer('syncMs') : undefined,
      early: has('early') ? progressOf(answer, ignored) : undefined,
    };
  }
}
