/** What the command line does with a counterexample that it saved, of any kind. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

/** A planted bug, the check that reports it, and the flags of a campaign that finds it. */
export interface Kind {
  readonly kind: string;
  readonly system: string;
  readonly plant: string;
  readonly check: string;
  /** The first one; 1 unless told. */
  readonly seed?: string;
  readonly args: readonly string[];
}

/** Saves a counterexample of the kind, and does with it all that the command line can do. */
export const describeSaved = ({ kind, system, plant, check, seed = '1', args }: Kind): void => {
  describe(`a saved counterexample ${kind}`, () => {
    let bench: Bench;
    let saved: string;
    let text: string;
    beforeAll(async () => {
      bench = new Bench();
      saved = join(bench.folder, `${plant}.json`);
      const flags = ['--plant', plant, '--seed', seed, ...args, '--jobs', '1', '--out', saved, '--json'];
      // Where the search ends must not depend on the speed of the machine.
      const simulated = await bench.run('simulate', system, ...flags, '--shrink-limit', '600');
      expect(simulated.stderr).toBe('');
      expect(simulated.code).toBe(1);
      expect(simulated.stdout).not.toContain('a smaller counterexample may exist');
      expect(lastJson(simulated.stdout)).toMatchObject({
        ok: false,
        saved: { path: saved, deterministic: true, minimal: true },
      });
      text = readFileSync(saved, 'utf8');
    });
    afterAll(() => bench.clean());

    it('is small, and names the bug that was planted', () => {
      const file = JSON.parse(text) as {
        readonly plant: string;
        readonly schedule: readonly unknown[] | null;
        readonly run: { readonly steps: number; readonly faults: readonly string[] };
      };
      expect(file).toMatchObject({ plant, violation: { check } });
      if (file.schedule !== null) expect(file.schedule.length).toBeLessThanOrEqual(check === 'LIN' ? 30 : 10);
      else expect([file.run.steps < 50, file.run.faults.length <= 4]).toEqual([true, true]);
    });

    it('replays with its planted bug, to the same hash and violation', async () => {
      // As from a terminal: a process that needs another one, with the bug.
      const replayed = await bench.start('replay', saved, '--json').ended;
      expect(replayed.code).toBe(1);
      expect(replayed.stdout).toContain('reproduced with the same steps');
      const { traceHash } = JSON.parse(text) as { readonly traceHash: string };
      expect(lastJson(replayed.stdout)).toMatchObject({
        command: 'replay',
        same: true,
        deterministic: true,
        traceHash,
      });
    });

    it.each(['itf', ...campaignOnly('shiviz', 'html')])('is exported as %s', async (format) => {
      const out = join(bench.folder, `trace.${format}`);
      const ended = await bench.run('trace', 'export', '--format', format, saved, '--out', out);
      expect(ended).toMatchObject({ code: 0, stderr: '' });
      expect(readFileSync(out, 'utf8').length).toBeGreaterThan(200);
      expect((await bench.run('trace', 'export', '--format', format, saved)).stdout).toBe(readFileSync(out, 'utf8'));
    });

    it.each([
      ['is truncated', () => text.slice(0, text.length / 2), /:\d+: found the end of the file; .* truncated/],
      [
        'is in another format',
        () => '{"#meta": {}, "vars": [], "states": []}',
        /is neither a counterexample nor a node trace/,
      ],
      [
        'has another version',
        () => text.replace(/"version": \d/, '"version": 7'),
        /counterexample of format version 7/,
      ],
      ['is damaged', () => text.replace('"faults":', '"fault":'), /is a damaged counterexample: .*run/],
      ['was changed', () => text.replace(/"seed":\d+/, '"seed":4711'), /was changed after it was written/],
    ])('is refused in one sentence if its file %s', async (_, damaged, sentence) => {
      const path = bench.file('damaged.json', damaged());
      for (const command of [['replay'], ['trace', 'export', '--format', 'html']]) {
        const { code, stdout, stderr } = await bench.run(...command, path);
        expect(stderr).toMatch(/^ironkeel: [^\n]*\n$/);
        if (command.length === 1) expect(stderr).toMatch(sentence);
        expect(stdout).toBe('');
        expect(code).toBe(2);
      }
    });
  });
};
