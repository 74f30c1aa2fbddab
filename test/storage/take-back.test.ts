/** Files that release 0.8.0 set aside although they were intact. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { systemDisk } from '../../src/host/disk.js';
import { writeSnapshot } from '../../src/node/storage/state-file.js';
import { finishTakeBack, takeBack } from '../../src/node/storage/take-back.js';
import { PersistentMap } from '../../src/protocol/maps/persistent-map.js';

const longKey = '\ufeff'.padEnd(20_000, 'x');

const directoryWith = (key: string, ...marks: string[]): string => {
  const directory = mkdtempSync(join(tmpdir(), 'take-back-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const aside = join(directory, 'damaged-20270101T000000Z-1');
  mkdirSync(aside);
  for (const name of ['node.json', 'high-water', 'a.4.000002.journal', ...marks])
    writeFileSync(join(aside, name), 'old');
  writeSnapshot(systemDisk, join(aside, 'state.4.2'), {}, { seen: PersistentMap.of([[key, 1]]) });
  for (const name of ['node.json', 'high-water', 'state.1.1', 'a.1.000001.journal', 'code.json'])
    writeFileSync(join(directory, name), 'new');
  return directory;
};

it('moves the files back, wherever a crash interrupts it', () => {
  for (let crashAt = 0, hasCrashed = true; hasCrashed; crashAt++) {
    const directory = directoryWith(longKey);
    let left = crashAt;
    const crashing =
      (operation) =>
      (...args) => {
        if (left-- === 0) throw new Error('crash');
        operation(...args);
      };
    try {
      takeBack({ ...systemDisk, rename: crashing(systemDisk.rename), remove: crashing(systemDisk.remove) }, directory);
      hasCrashed = false;
    } catch {
      expect(readdirSync(directory)).toContain('node.json');
      finishTakeBack(systemDisk, directory);
      takeBack(systemDisk, directory);
    }
    const names = ['a.4.000002.journal', 'code.json', 'high-water', 'node.json', 'state.4.2'];
    expect(readdirSync(directory).sort()).toEqual(names);
    expect(readFileSync(join(directory, 'node.json'), 'utf8')).toBe('old');
  }
});

it.each([
  ['a checkpoint that 0.8.0 could read', 'short', []],
  ['an older copy', longKey, ['rolled-back']],
  ['a state that differed', longKey, ['diverged']],
])('leaves %s aside', (_, key, marks) => {
  const directory = directoryWith(key, ...marks);
  const before = readdirSync(directory, { recursive: true });
  expect(takeBack(systemDisk, directory)).toBeUndefined();
  expect(readdirSync(directory, { recursive: true })).toEqual(before);
});
