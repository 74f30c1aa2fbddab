import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const reference = join(root, 'docs/cli.md');

const check = (file: string): { readonly status: number | null; readonly stderr: string } => {
  const args = [join(root, 'scripts/cli-reference.mjs'), '--check', file];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  return { status, stderr };
};

describe('the CLI reference', () => {
  it('matches the commands', () => {
    expect(check(reference)).toEqual({ status: 0, stderr: '' });
  });

  it('is reported as out of date when a command is missing', () => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-cli-reference-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const stale = join(directory, 'cli.md');
    writeFileSync(stale, readFileSync(reference, 'utf8').replace(/^\| `serve` .*\n/m, ''));
    expect(check(stale)).toEqual({ status: 1, stderr: expect.stringContaining('does not match the commands') });
  });
});
