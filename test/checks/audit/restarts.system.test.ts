/**
 * Audits across restarts. The journal of an uninterrupted run is split into those that several processes would leave.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { auditsOf, findJournals } from '../../../src/checks/audit/index.js';
import { type Recovery, readJournalHeader } from '../../../src/host/journal/index.js';
import type { StepRecord } from '../../../src/host/step/step-io.js';
import { E } from '../../../src/spec/prelude.js';
import { lockAudit } from '../../lock/lock.js';
import {
  fileOf,
  journalWriter,
  kvJournals,
  lockJournals,
  removeFolders,
  reportOn,
  rsmJournals,
  stepsOf,
} from './journaled-cluster.js';

afterEach(removeFolders);

const rightOf = <A>(result: E.Either<unknown, A>): A => {
  if (E.isLeft(result)) throw new Error(JSON.stringify(result.left));
  return result.right;
};

/** One process of node `a`. */
interface Process {
  /** Absent in journals of earlier releases. */
  readonly recovery?: Recovery;
  readonly life?: number;
  /** Its steps, as a slice of the uninterrupted run. */
  readonly steps: readonly [from: number, to?: number];
  /** How many of its last steps were never released. */
  readonly unreleased?: number;
  readonly crashed?: boolean;
}

/** Removes the journal of `a`, and returns a function that writes the journal of its next process. */
const processesOf = (folder: string): ((process: Process) => void) => {
  const all = stepsOf(folder, 'a');
  const { incarnation: _, ...identity } = rightOf(readJournalHeader(fileOf(folder, 'a')));
  rmSync(fileOf(folder, 'a'));
  return ({ recovery, life = 7, steps, unreleased = 0, crashed = false }) => {
    const writer = journalWriter(folder, recovery === undefined ? identity : { ...identity, life, recovery });
    const own = all.slice(...steps).map((record, i): StepRecord<unknown> => ({ ...record, step: i + 1 }));
    for (const record of own) writer.append(record, recovery === undefined);
    if (recovery !== undefined && own.length > unreleased) writer.mark('released', own.length - unreleased);
    if (crashed) writer.flush();
    else writer.end('stopped');
  };
};

const split = (folder: string, ...processes: readonly Process[]): string => {
  const write = processesOf(folder);
  for (const process of processes) write(process);
  return folder;
};

const first: Recovery = { wal: 1, from: 'initial' };
const resuming = (wal: number, step: number, own = wal + 1): Recovery => ({ wal: own, from: { wal, step } });

describe.each([
  ['the lock', lockJournals],
  ['IronRSM', rsmJournals],
  ['IronKV', kvJournals],
])('an audit of %s', (_, journals) => {
  it('comes to the same result with a clean stop and a crash as without them', () => {
    const folder = journals();
    const { steps, specSteps, requests } = reportOn(folder);
    split(
      folder,
      { recovery: first, steps: [0, 20], unreleased: 2 },
      // Of its five unreleased steps, two were synced.
      { recovery: resuming(1, 20), steps: [20, 45], unreleased: 5, crashed: true },
      { recovery: resuming(2, 22), steps: [42], unreleased: 1 },
    );
    const report = reportOn(folder);
    expect(report).toMatchObject({ found: undefined, open: [], stepsChecked: steps, specSteps, requests });
    expect(report.notes).toEqual(['Steps of a that were not synced before a restart, and count as not taken: 3.']);
    expect(report.nodes.slice(0, 3)).toMatchObject([
      { node: 'a', incarnation: 1, steps: 20, end: 'complete' },
      { node: 'a', incarnation: 2, steps: 22, end: 'open' },
      { node: 'a', incarnation: 3, end: 'complete' },
    ]);
  });
});

describe('a restart is a violation if the node', () => {
  const twoProcesses: readonly Process[] = [
    { recovery: first, steps: [0, 20] },
    { recovery: resuming(1, 20), steps: [20, 40] },
  ];

  it.each<[string, Recovery, string]>([
    ['lost a step whose packets were already sent', resuming(2, 19), 'step 19 of WAL 2'],
    ['recovered the WAL of an earlier process', resuming(1, 20), 'step 20 of WAL 1'],
    ['recovered nothing', { wal: 3, from: 'initial' }, 'the initial state'],
  ])('%s', (_, recovery, recovered) => {
    const folder = split(lockJournals(), ...twoProcesses, { recovery, steps: [40] });
    expect(reportOn(folder).found).toMatchObject({
      code: 'NOT_RECOVERED',
      node: 'a',
      step: 20,
      file: join(folder, 'a.2.000001.journal'),
      evidence: { recovered, restart: join(folder, 'a.3.000001.journal') },
    });
  });

  it('names the right position, and acts as if it were in another state', () => {
    const folder = split(lockJournals(), ...twoProcesses, { recovery: resuming(2, 20), steps: [0] });
    expect(reportOn(folder).found).toMatchObject({ node: 'a', file: join(folder, 'a.3.000001.journal') });
  });
});

describe('a restart is inconclusive if', () => {
  it.each<[string, Process, string]>([
    ['a process ran without a journal', { recovery: resuming(2, 10), steps: [30] }, 'in none of the given journals'],
    ['a power failure truncated a journal', { recovery: resuming(1, 30), steps: [30] }, 'step 30 of WAL 1'],
    ['the data directory was replaced', { recovery: resuming(1, 10), life: 8, steps: [10] }, 'step 10 of WAL 1'],
    ['a new cluster uses the directory', { recovery: first, life: 8, steps: [0] }, 'belongs to a new cluster'],
    ['the state is from snapshots', { recovery: { wal: 1, from: 'snapshot' }, steps: [20] }, 'restored from snapshots'],
  ])('%s', (_, process, why) => {
    const report = reportOn(split(lockJournals(), { recovery: first, steps: [0, 20] }, process));
    expect(report.found).toBeUndefined();
    expect(report.open.join()).toContain(why);
  });
});

describe('an audit goes on', () => {
  const passed = { found: undefined, open: [] };

  it('after processes that took no step, whatever they had recovered', () => {
    const folder = split(
      lockJournals(),
      { recovery: first, steps: [0, 25], unreleased: 8, crashed: true },
      { recovery: resuming(1, 3), steps: [0, 0] },
      { recovery: resuming(1, 20), steps: [0, 0], crashed: true },
      { recovery: resuming(2, 0), steps: [0, 0] },
      { recovery: resuming(3, 0), steps: [20] },
    );
    expect(reportOn(folder)).toMatchObject(passed);
  });

  it('after a process that could not write the header of its journal', () => {
    const folder = lockJournals();
    const write = processesOf(folder);
    write({ recovery: first, steps: [0, 20] });
    writeFileSync(join(folder, 'a.2.000001.journal'), readFileSync(fileOf(folder, 'a')).subarray(0, 30));
    write({ recovery: resuming(1, 20), steps: [20] });
    expect(reportOn(folder)).toMatchObject(passed);
  });

  it('after the journal of an earlier release only if all of its steps were recovered', () => {
    const upgraded = (step: number): string =>
      split(lockJournals(), { steps: [0, 20] }, { recovery: resuming(1, step), steps: [step] });
    expect(reportOn(upgraded(20))).toMatchObject(passed);
    expect(reportOn(upgraded(19))).toMatchObject({
      found: undefined,
      open: expect.arrayContaining([expect.stringContaining('step 19')]),
    });
  });

  it('with a journal that appears while it follows the cluster', () => {
    const folder = lockJournals();
    const { steps } = reportOn(folder);
    const write = processesOf(folder);
    write({ recovery: first, steps: [0, 25], unreleased: 8, crashed: true });
    const audit = rightOf(auditsOf(lockAudit).open(rightOf(findJournals([folder])), { every: 7, follow: true }));
    expect([audit.advance(1000), audit.complete()]).toEqual(['dry', false]);
    write({ recovery: resuming(1, 20), steps: [20], unreleased: 1 });
    audit.refresh();
    expect(audit.advance(1000)).toBe('dry');
    expect(audit.conclude()).toMatchObject({ ...passed, stepsChecked: steps });
  });
});
