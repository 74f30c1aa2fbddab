/** The API check fails on each kind of breaking change, and passes additions. It runs here on a small package. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));

const released: Readonly<Record<string, string>> = {
  'package.json': JSON.stringify({
    name: 'ironkeel',
    type: 'module',
    bin: { ironkeel: 'bin.js' },
    exports: { '.': { types: './dist/index.d.ts' } },
  }),
  'tsconfig.build.json': '{ "include": ["src"] }',
  'api/known-breaks.txt': '',
  'dist/index.d.ts': `export { Client, connect, type Options } from './client.js';
    interface Leaf { size: number }
    interface Box<T> { item: T }
    type Tree = { leaves: Box<Leaf>[]; next?: Tree };
    export declare const tree: () => Tree;
    export declare const boxed: Box<'a'>;
    export declare const version: string;
    export declare const spare: number;
    export declare const unshown: { inner: number };`,
  'dist/client.d.ts': `type Reply = { tag: 'value'; value: string } | { tag: 'none' };
    interface Stats { sent: number; lost: number }
    export interface Options { host: string; port?: number; mode?: 'fast' | 'safe'; onStats?(stats: Stats): void }
    export declare class Client { #private; get(key: string): Promise<Reply>; close(): void; share(other: Client): void }
    export declare const connect: (options: Options) => Client;`,
  'bin.js': `import { Command, Option } from 'commander';
    const program = new Command('ironkeel');
    program.command('status').argument('<cluster>').option('--json').option('--timeout <ms>')
      .addOption(new Option('--format <name>').choices(['table', 'list']));
    await program.parseAsync();`,
  'src/status.ts': `import { createServer } from 'node:http';
    type Fields = Readonly<Record<string, unknown>>;
    type Result = Promise<{ readonly fields: Fields }>;
    export interface SystemTools { readonly status: () => Result; readonly commands: Record<string, { run(): Result }> }
    export const load: () => Promise<SystemTools> = () => import('./tool.js');
    type Log = (level: string, event: string, fields?: Fields) => void;
    class Figures { add(name: string, help: string, value: number, labels = {}): void {} }
    const conclude = ({ command, fields }: { command: string; fields: Fields }) => JSON.stringify({ command, ...fields });
    export const run = async (tool: SystemTools, log: Log, figures: Figures, path: string) => {
      const { fields } = await tool.status();
      conclude({ command: 'status', fields: { rows: [{ id: 'a', up: true }], ...fields } });
      conclude({ command: 'status', fields: { fault: 'none', rows: [] } });
      for (const [command, { run }] of Object.entries(tool.commands)) conclude({ command, ...(await run()) });
      log('info', 'ready', { pid: 1, port: 2 });
      figures.add('steps_total', 'Steps', 1, { node: 'a' });
      if (path === '/livez') createServer();
    };`,
  'src/tool.ts': `import type { SystemTools } from './status.js';
    export const status: SystemTools['status'] = async () => ({ fields: { hosts: 2, ranges: 3, moves: 0, fault: 'none' } });
    export const commands = { rebalance: { run: async () => ({ fields: { proposals: 1, applied: true } }) } };
    export const operations = { get: { run: () => 1 }, put: { run: () => 2 } };`,
};

type Edit = readonly [file: string, from: string, to: string];

const additions: readonly Edit[] = [
  ['dist/index.d.ts', 'export declare const spare', 'export declare const added: 1; export declare const spare'],
  ['dist/client.d.ts', 'close(): void', 'close(force?: boolean): void; flush(): void'],
  ['dist/client.d.ts', 'get(key: string)', 'get(key: string | Uint8Array)'],
  ['dist/client.d.ts', 'host: string;', 'host: string; retries?: number;'],
  ['dist/client.d.ts', 'lost: number', 'lost: number; late: number'],
  ['dist/client.d.ts', 'type Reply =', 'type Reply = Renamed; type Renamed ='],
  ['bin.js', ".option('--json')", ".option('--json').option('--quiet').argument('[node]')"],
  ['src/tool.ts', 'moves: 0', 'moves: 0, keys: 9'],
];

/** Each breaking change, and the finding that names it. */
const breaks: readonly (readonly [finding: string, ...Edit])[] = [
  ['ironkeel: export spare removed', 'dist/index.d.ts', 'export declare const spare: number;', ''],
  // These two are reached only through declarations whose own text is unchanged.
  ['Leaf.size: may now be null', 'dist/index.d.ts', 'size: number', 'size: number | null'],
  ['boxed: may now be "b"', 'dist/index.d.ts', "Box<'a'>", "Box<'a' | 'b'>"],
  ['version: may now be undefined', 'dist/index.d.ts', 'version: string', 'version: string | undefined'],
  [
    'connect(timeoutMs): now required',
    'dist/client.d.ts',
    '(options: Options)',
    '(options: Options, timeoutMs: number)',
  ],
  ['Client.close: removed', 'dist/client.d.ts', 'close(): void;', ''],
  ['Client.get(key): no longer accepts string', 'dist/client.d.ts', 'key: string', 'key: "a" | "b"'],
  ['Options.port: removed', 'dist/client.d.ts', 'port?: number;', ''],
  ['Options.user: now required', 'dist/client.d.ts', 'host: string;', 'host: string; user: string;'],
  ['Options.mode: no longer accepts "fast"', 'dist/client.d.ts', "'fast' | 'safe'", "'safe'"],
  ['Stats.lost: removed', 'dist/client.d.ts', '; lost: number', ''],
  ['Stats.sent: may now be null', 'dist/client.d.ts', 'sent: number', 'sent: number | null'],
  ['Reply: may now be { tag: "busy" }', 'dist/client.d.ts', "{ tag: 'none' }", "{ tag: 'none' } | { tag: 'busy' }"],
  ['ironkeel status --timeout: removed', 'bin.js', ".option('--timeout <ms>')", ''],
  [
    'ironkeel status --key: now required',
    'bin.js',
    ".option('--json')",
    ".option('--json').requiredOption('--key <file>')",
  ],
  ['ironkeel status --format: no longer accepts list', 'bin.js', ", 'list'", ''],
  [
    'ironkeel status <node>: now required',
    'bin.js',
    ".argument('<cluster>')",
    ".argument('<cluster>').argument('<node>')",
  ],
  ['ironkeel status --json rows[].up: removed', 'src/status.ts', ', up: true', ''],
  ['ironkeel status --json moves: removed', 'src/tool.ts', 'moves: 0, ', ''],
  ['ironkeel status --json ranges: may now be string', 'src/tool.ts', 'ranges: 3', "ranges: '3'"],
  [
    'ironkeel status --json fault: removed from the output that has hosts, ranges, rows',
    'src/tool.ts',
    ", fault: 'none'",
    '',
  ],
  ['ironkeel rebalance --json applied: removed', 'src/tool.ts', ', applied: true', ''],
  ['ironkeel client put: removed', 'src/tool.ts', ', put: { run: () => 2 }', ''],
  ['log event ready port: removed', 'src/status.ts', ', port: 2', ''],
  ['metric steps_total: no longer has the label node', 'src/status.ts', ", { node: 'a' }", ''],
  ['route /livez: removed', 'src/status.ts', '/livez', '/alive'],
];

describe('the API check', () => {
  const project = mkdtempSync(join(tmpdir(), 'ironkeel-api-'));

  /** Runs the script on the released files after `edits`. */
  const run = (edits: readonly Edit[], ...words: readonly string[]): { status: number | null; lines: string[] } => {
    const files = { ...released };
    for (const [file, from, to] of edits) {
      expect(files[file]).toContain(from);
      files[file] = (files[file] as string).replace(from, () => to);
    }
    for (const [file, text] of Object.entries(files)) {
      mkdirSync(dirname(join(project, file)), { recursive: true });
      writeFileSync(join(project, file), text);
    }
    const script = join(root, 'scripts/api-report.mjs');
    const { status, stderr } = spawnSync(process.execPath, [script, ...words], { cwd: project, encoding: 'utf8' });
    return { status, lines: stderr.split('\n').filter(Boolean) };
  };

  beforeAll(() => {
    symlinkSync(join(root, 'node_modules'), join(project, 'node_modules'));
    const shown = `${released['dist/index.d.ts']} ${released['dist/client.d.ts']}`.replace(/unshown|inner/g, '');
    writeFileSync(join(project, 'README.md'), `The word unshown is prose.\n\n\`\`\`\n${shown}\n\`\`\`\n`);
    expect(run([], 'freeze', '1.0.0')).toEqual({ status: 0, lines: [] });
  });
  afterAll(() => rmSync(project, { recursive: true }));

  it('asks for nothing but an update of the report after additions', () => {
    const outOfDate = expect.stringContaining('is out of date. Run `npm run api:update`');
    expect(run(additions, 'check')).toEqual({ status: 1, lines: [outOfDate, outOfDate] });
    expect(run(additions, 'update')).toEqual({ status: 0, lines: [] });
    expect(readFileSync(join(project, 'api/current/exports.d.ts'), 'utf8')).toContain('flush(): void');
  });

  it('names each breaking change, even after the report was updated', () => {
    const edits = breaks.map(([, ...edit]) => edit);
    expect(run(edits, 'update').status).toBe(1);
    const { status, lines } = run(edits, 'check');
    expect(status).toBe(1);
    expect(lines.slice(1, -1).sort()).toEqual(breaks.map(([finding]) => `  ${finding}`).sort());
  });

  it.each(['const renamed: { inner: number }', 'const unshown: {}'])('ignores undocumented names: %s', (text) => {
    const edit: Edit = ['dist/index.d.ts', 'const unshown: { inner: number }', text];
    expect(run([edit], 'update')).toEqual({ status: 0, lines: [] });
  });

  it('accepts a listed break, and refuses a listed one that does not occur', () => {
    const list = 'since 1.0.0\n# A reason.\n  ironkeel: export spare removed\n  Client.close: removed\n';
    const edits: readonly Edit[] = [
      ['api/known-breaks.txt', '', list],
      ['dist/index.d.ts', 'export declare const spare: number;', ''],
    ];
    expect(run(edits, 'update')).toEqual({
      status: 1,
      lines: ['api/known-breaks.txt:4: "Client.close: removed" is no difference from 1.0.0. Delete the line.'],
    });
  });

  it('never rewrites a frozen release', () => {
    expect(run([], 'freeze', '1.0.0')).toEqual({ status: 1, lines: [expect.stringContaining('never rewritten')] });
  });
});

it('`npm run check` includes the API check', () => {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    scripts: Record<string, string>;
  };
  expect(scripts.check?.split(' && ')).toContain('npm run api:check');
});
