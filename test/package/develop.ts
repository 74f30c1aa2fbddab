/** A developer's first edits of each template, under `npm run dev`. */
import { join } from 'node:path';
import { expect } from 'vitest';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { Running } from '../cli/command-line.js';
import { Developer, patiently, stillAlive } from '../cli/dev/developer.js';
import type { Outside } from './outside.js';
import type { Template } from './templates.js';

type Edit = readonly [file: string, before: string, after: string];

interface Edits {
  /** The first call, the call after the edit, and the call after the reset, each with its reply. */
  readonly calls: readonly [before: Call, after: Call, reset: Call];
  readonly edits: readonly Edit[];
  readonly syntax: Edit;
  readonly shape: Edit;
}

type Call = readonly [words: string, reply: string];

const brokenImport = (file: string): Edit => [file, 'import ', 'const = ;\nimport '];

const templateEdits: Readonly<Record<Template, Edits>> = {
  replicated: {
    calls: [
      ['deposit ann 1', '1'],
      ['deposit ann 1', '11'],
      ['deposit ann 1', '10'],
    ],
    edits: [['system.ts', '?? 0) + amount;', '?? 0) + 10 * amount;']],
    syntax: brokenImport('system.ts'),
    shape: ['system.ts', 'withdrawalMax: 1000', 'withdrawalMax: 1000, more: 0'],
  },
  handlers: {
    calls: [
      ['put color red', 'ok'],
      ['get color', 'RED'],
      ['get color', '(nil)'],
    ],
    edits: [['system.ts', 'node.data.get(input.key) ??', 'node.data.get(input.key)?.toUpperCase() ??']],
    syntax: brokenImport('system.ts'),
    shape: ['system.ts', 'version: 0,', 'version: 0, more: 0,'],
  },
  layers: {
    calls: [
      ['take', '1'],
      ['take', '11'],
      ['take', '10'],
    ],
    edits: [
      ['protocol.ts', 's.highest + 1,', 's.highest + 10,'],
      ['host.ts', 'this.highest++', 'this.highest += 10'],
    ],
    syntax: brokenImport('host.ts'),
    shape: ['protocol.ts', 'highest: 0,', 'highest: 0, more: 0,'],
  },
  monitored: {
    calls: [
      ['book 12 first', 'first'],
      ['book 12 second', 'sold out'],
      ['book 12 second', 'second'],
    ],
    edits: [['protocol.ts', "'unavailable'", "'sold out'"]],
    syntax: brokenImport('protocol.ts'),
    shape: ['protocol.ts', 'voted: PersistentMap.empty(),', 'voted: PersistentMap.empty(), more: 0,'],
  },
  pluscal: {
    calls: [
      ['increment', '1'],
      ['increment', '11'],
      ['increment', '10'],
    ],
    edits: [['Counter.tla', 'count + 1 ', 'count + 10 ']],
    syntax: ['Counter.tla', 'take: while', 'take: while while'],
    shape: ['Counter.tla', 'count = 0,', 'count = 0, more = 0,'],
  },
};

/** Needs a new, installed project in the directory with the name of the template. */
export const expectReloads = async (outside: Outside, template: Template): Promise<void> => {
  const { calls, edits, syntax, shape } = templateEdits[template];
  const cwd = join(outside.folder, template);
  const ports = await freePorts(3);
  outside.usePorts(join(cwd, 'cluster.yaml'), ports);
  const npm = new Running(['dev'], { node: 'npm', program: 'run', cwd, env: outside.env, hasInput: true });
  const dev = new Developer(npm, cwd);
  const expectReply = async ([words, reply]: Call): Promise<void> =>
    expect((await outside.run(`npx ironkeel client --config cluster.yaml ${words}`, template)).said).toContain(reply);
  try {
    await dev.read('Ready in');
    await expectReply(calls[0]);
    for (const edit of edits) dev.edit(...edit);
    expect(await dev.read('Reloaded in')).toContain('with the earlier data');
    await expectReply(calls[1]);
    dev.edit(...syntax);
    expect(await dev.read('The last good build keeps serving')).toContain(syntax[0]);
    expect(await outside.run('node client.js', template)).toMatchObject({ code: 0 });
    dev.edit(syntax[0], syntax[2], syntax[1]);
    dev.edit(...shape);
    expect(await dev.read('Press r')).toMatch(/more.*stored data lacks.*A real deployment would need/s);
    dev.edit(shape[0], shape[2], shape[1]);
    await dev.read('Reloaded in');
    await dev.reset();
    await dev.read('Reset in');
    await expectReply(calls[2]);
  } finally {
    const { descendants } = dev;
    npm.child.kill('SIGKILL');
    await expect.poll(() => stillAlive(descendants), patiently).toEqual([]);
    releasePorts(ports);
  }
};
