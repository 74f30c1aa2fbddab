/** Which scheduled backups stay. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readSnapshotsAt } from '../../src/operations/backup/backup-directory.js';
import { BackupSeries } from '../../src/operations/backup/retention.js';
import { E } from '../../src/spec/prelude.js';

const dayMs = 86_400_000;

const newSeries = () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const save = (day: number, isComplete = true, cluster = 'shop'): void => {
    const series = new BackupSeries(directory, cluster);
    const path = series.begin(day * dayMs);
    mkdirSync(path);
    writeFileSync(join(path, 'backup.json'), '{}');
    series.finish(path, isComplete, 2);
  };
  const names = (): string[] => readdirSync(directory).map((name) => name.replace(/197001|T000000Z/g, ''));
  return { directory, save, names };
};

it('the directory of all backups is not reported as a damaged backup', () => {
  const { directory, save } = newSeries();
  for (const day of [0, 1]) save(day);
  expect(readSnapshotsAt(directory)).toEqual(E.left(expect.stringMatching(/Pass one of them.*shop-19700102T000000Z$/)));
});

it('incomplete backups never displace complete ones', () => {
  const { save, names } = newSeries();
  for (const day of [0, 1, 2]) save(day);
  for (const day of [3, 4, 5]) save(day, false);
  expect(names()).toEqual(['shop-02', 'shop-03', 'shop-05-incomplete', 'shop-06-incomplete']);
  save(6);
  expect(names()).toEqual(['shop-03', 'shop-07']);
});

it("other clusters' backups and other directories stay", () => {
  const { directory, save, names } = newSeries();
  save(0, true, 'shop-eu');
  mkdirSync(join(directory, 'shop-19700101T000000Z'));
  for (const day of [1, 2, 3]) save(day);
  expect(names()).toEqual(['shop-01', 'shop-03', 'shop-04', 'shop-eu-01']);
});

it('a clock that went back neither stops the backups nor deletes the new one', () => {
  const { directory, save, names } = newSeries();
  for (const day of [10, 11]) save(day);
  const series = new BackupSeries(directory, 'shop');
  expect([2, 11.5, 12].map((day) => series.recent(day * dayMs, dayMs) !== undefined)).toEqual([false, true, false]);
  save(2);
  expect(names()).toEqual(['shop-03', 'shop-12']);
});
