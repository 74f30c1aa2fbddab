/** The suite of a new system, as `ironkeel new` makes it, finds what people forget in their first one. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { suiteOf } from 'ironkeel/vitest';
import { afterAll, describe, expect, it } from 'vitest';
import type { tickets } from '../../templates/project/system.js';
import { isCampaign } from '../campaign-size.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const template = join(root, 'templates', 'project');

// Within the package, where its files find it by its name.
mkdirSync(join(root, '.ironkeel'), { recursive: true });
const folder = mkdtempSync(join(root, '.ironkeel', 'new-system-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The cases of the new project's suite that fail once `find` in `file` is `replace`, with what they say. */
const failuresWith = async (name: string, file: string, find: string, replace: string, only = /./) => {
  const project = join(folder, name);
  mkdirSync(project);
  for (const one of readdirSync(template).filter((each) => each.endsWith('.ts') && !each.endsWith('.test.ts'))) {
    const text = readFileSync(join(template, one), 'utf8').replaceAll('NAME', 'tickets');
    if (one === file) expect(text).toContain(find);
    writeFileSync(join(project, one), one === file ? text.replace(find, replace) : text);
  }
  const made = (await import(pathToFileURL(join(project, 'system.ts')).href)) as { tickets: typeof tickets };
  const failures = new Map<string, string>();
  for (const { name: title, run } of suiteOf(await made.tickets.simulated(), { runs: 10, steps: 300 }).cases) {
    if (!only.test(title)) continue;
    try {
      await run();
    } catch (error) {
      failures.set(title, (error as Error).message);
    }
  }
  return failures;
};

describe('the suite of a new system', () => {
  it.runIf(isCampaign)('passes on the unmodified system', async () => {
    expect([...(await failuresWith('whole', 'protocol.ts', '', ''))]).toEqual([]);
  });

  it('finds a component that was forgotten', async () => {
    const given = "  table(\n    'given',\n    (h) => h.given,\n    (s) => s.given,\n  ),\n";
    const failures = await failuresWith('component', 'refinement.ts', given, '', /compares every part/);
    expect(failures.get('the judge compares every part of the protocol state')).toContain('given');
  });

  it('finds an action that lets hosts ignore everything', async () => {
    const skip = "    skip: on('pass', (s) => ({ state: s, sends: [] })),\n";
    const failures = await failuresWith(
      'ignore',
      'protocol.ts',
      '    note: on(',
      `${skip}    note: on(`,
      /can be discarded/,
    );
    expect(failures.get('no packet can be discarded while an action can handle it')).toContain(
      'skip can discard a pass that note should handle',
    );
  });
});
