/** This build replies as the last release does, and needs no more memory (CONTRIBUTING.md). */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { bundledBuild, lastRelease, releases, whyNoBuild } from '../../../bench/upgrade/earlier-build.js';
import { campaignOnly, isCampaign, sized } from '../../campaign-size.js';
import { changes, unexplained } from './changes.js';
import {
  type Builds,
  compare,
  confirmed,
  exceeds,
  filling,
  generated,
  type Stream,
  type Tolerance,
} from './compare.js';
import { etcdOn } from './etcd.js';
import { ironkv, ironkvGroup, kvOn } from './redis.js';
import { serviceOn } from './service.js';
import { full, type Subject, small } from './subject.js';

const commits = new Map<string, string>(Object.entries(releases));
const lastName = [...commits].find(([, commit]) => commit === lastRelease)?.[0] as string;

const {
  COMPARE_REFERENCE: referenceName = lastName,
  COMPARE_CANDIDATE: candidateName,
  COMPARE_SEED = '1',
} = process.env;
const seed = Number(COMPARE_SEED);

const commitOf = (name: string): string => commits.get(name) ?? name;

const builds = (): Builds => ({
  reference: { bin: bundledBuild(commitOf(referenceName)).bin },
  candidate: candidateName === undefined ? {} : { bin: bundledBuild(commitOf(candidateName)).bin },
});

/** Large requests leave much garbage, so their peak varies more than that of stored keys. */
const forRequests: Tolerance = { factor: 1.5, mebibytes: 64 };
const forKeys: Tolerance = { factor: 1.15, mebibytes: 16 };

const expectNoWorse = async <Request>(subject: Subject<Request>, stream: Stream<Request>, tolerance: Tolerance) => {
  const report = await confirmed(() => compare(subject, builds(), stream), tolerance);
  const found = unexplained(report.differences, referenceName);
  const memory = `${report.candidateMebibytes} MiB, against ${report.referenceMebibytes} MiB in ${referenceName}`;
  console.info(`${memory}; ${report.differences.length - found.length} listed differences`);
  expect
    .soft(
      found
        .map((one) =>
          Object.entries(one)
            .map((field) => field.join(': '))
            .join('\n  '),
        )
        .join('\n'),
    )
    .toBe('');
  expect(exceeds(report, tolerance), memory).toBe(false);
};

/** With `keys`, a campaign also fills the store. */
const subjects: Record<string, { subject: Subject<unknown>; episodes: number; keys?: number }> = {
  'kv on ironrsm': { subject: kvOn('ironrsm'), episodes: sized(4, 30), keys: 1_000_000 },
  'kv on raft': { subject: kvOn('raft'), episodes: 10 },
  'kv on wormpaxos': { subject: kvOn('wormpaxos'), episodes: 6 },
  ironkv: { subject: ironkv, episodes: sized(10, 20), keys: 300_000 },
  'a group of ironkv': { subject: ironkvGroup, episodes: 10 },
  'etcd on raft': { subject: etcdOn('raft'), episodes: sized(2, 8), keys: 200_000 },
  'etcd on ironrsm': { subject: etcdOn('ironrsm'), episodes: 4 },
  'a service on raft': { subject: serviceOn('raft'), episodes: sized(2, 8), keys: 50_000 },
  'a service on ironrsm': { subject: serviceOn('ironrsm'), episodes: 4 },
};

describe.skipIf(whyNoBuild(commitOf(referenceName)) !== undefined)('compared with the last release', () => {
  const inCi = ['kv on ironrsm', 'etcd on raft', 'a service on raft'];
  const others = Object.keys(subjects).filter((name) => !inCi.includes(name));

  it.each([...inCi, ...campaignOnly(...others)])('generated requests: %s', async (name) => {
    const { subject, episodes } = subjects[name];
    await expectNoWorse(subject, generated(subject, seed, sized(small, full)(episodes), sized(1, 2)), forRequests);
  });

  for (const [name, { subject, keys }] of Object.entries(subjects))
    if (keys !== undefined)
      it.runIf(isCampaign)(`a full store: ${name}`, () => expectNoWorse(subject, filling(subject, keys), forKeys));
});

describe('the comparison', () => {
  const subject = kvOn('ironrsm');

  it.runIf(isCampaign)('finds the cheap transactions that protocol version 8 refuses', async () => {
    const held: Builds = { reference: {}, candidate: { holdVersion: 8 } };
    // The gateway charges a script itself, whatever the protocol version.
    const transactions = [...generated(subject, 1, small(20), 0)()].filter(([{ name }]) => /transaction/.test(name));
    const { differences } = await compare(subject, held, () => transactions);
    expect(unexplained(differences, lastName).map(({ actual }) => actual)).toContainEqual(
      expect.stringContaining('OVER_BUDGET'),
    );
  });

  it.runIf(process.platform === 'linux')('finds a node that keeps memory for each connection', async () => {
    // A preload would otherwise turn the bundle off, which costs memory too.
    vi.stubEnv('IRONKEEL_BUNDLE', 'on');
    onTestFinished(() => void vi.unstubAllEnvs());
    const execArgv = ['--require', fileURLToPath(new URL('leak.cjs', import.meta.url))];
    const report = await compare(subject, { reference: {}, candidate: { execArgv } }, () => [
      [subject.filling(10), undefined],
    ]);
    expect(report.differences).toEqual([]);
    expect(exceeds(report, forKeys)).toBe(true);
  });

  it('allows only changes that the changelog has, once that describes the next release', () => {
    const sections = readFileSync(new URL('../../../CHANGELOG.md', import.meta.url), 'utf8')
      .split(/^## /m)
      .slice(1);
    const later = (release: string) =>
      sections
        .slice(
          0,
          sections.findIndex((text) => text.startsWith(release)),
        )
        .join('');
    expect(changes.filter(({ after, changelog }) => later(after) !== '' && !later(after).includes(changelog))).toEqual(
      [],
    );
  });
});
