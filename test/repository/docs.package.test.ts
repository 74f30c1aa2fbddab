/** The check of the documents can fail. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const fence = '```';
const block = (code: string): string => `# Title\n\n${fence}ts\n${code}\n${fence}\n`;

describe('the documentation check', () => {
  let dir = '';
  beforeEach(() => {
    dir = mkdtempSync(join(tmpdir(), 'ironkeel-docs-'));
    copyFileSync(join(root, 'tsconfig.json'), join(dir, 'tsconfig.json'));
    writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');
  });
  afterEach(() => rmSync(dir, { recursive: true, force: true }));

  const check = (
    files: Readonly<Record<string, string>>,
  ): { readonly status: number | null; readonly said: string } => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(dir, path)), { recursive: true });
      writeFileSync(join(dir, path), text);
    }
    const { status, stderr } = spawnSync(process.execPath, [join(root, 'scripts/check-docs.mjs'), dir], {
      encoding: 'utf8',
    });
    return { status, said: stderr };
  };

  it("passes valid links, and code blocks that type-check in their document's directory", () => {
    const files = {
      'README.md': `[guide](docs/guide.md#how-to-run) and [above](#title)\n\n${block("import { n } from './src/n.js';\nconst twice: number = 2 * n;")}`,
      'docs/guide.md': '# Guide\n\n## How to run\n\nSee [the code](../src/n.ts) and [a site](https://example.org/).\n',
      'docs/upgrade.md': 'Release 1 is commit 1a2b3c4d.\n',
      'docs/output.md': `It defaced 16777216 bytes.\n\n${fence}text\ntrace 1a2b3c4d\n${fence}\n`,
      'src/n.ts': '/** See docs/guide.md. */\nexport const n = 1;\n',
    };
    expect(check(files)).toEqual({ status: 0, said: '' });
  });

  it('reports each mistake with its location, and nothing else', () => {
    const mistakes = [
      // A link that leads nowhere, and one to a heading that is not there.
      ['README.md', '# Title\n\n[gone](docs/gone.md)\n', 'README.md:3: the link docs/gone.md'],
      ['b.md', '[gone](#gone)\n\n# Title\n', 'b.md:1: #gone'],
      // A block that does not type-check, and one that imports nothing that is there.
      ['docs/a.md', block('const n: number = "one";'), 'docs/a.md:4: Type'],
      ['a.md', block("import { n } from './gone.js';\nn;"), 'a.md:4: '],
      // Commit hashes, with and without letters.
      ['docs/b.md', 'Measured at `1a2b3c4d`.\n', 'docs/b.md:1: 1a2b3c4d looks like a commit hash'],
      ['docs/c.md', 'Since commit 0132968.\n', 'docs/c.md:1: 0132968 looks like a commit hash'],
      // A comment that names a missing document, and one that is too wide.
      ['src/n.ts', '/** docs/gone.md */\n', 'src/n.ts:1: docs/gone.md'],
      ['test/n.ts', `// ${'x'.repeat(118)}\n`, 'test/n.ts:1: a comment of 121 columns'],
    ] as const;
    const { status, said } = check(Object.fromEntries(mistakes));
    expect(status).toBe(1);
    const lines = said.trimEnd().split('\n');
    for (const [, , place] of mistakes) expect(lines).toContainEqual(expect.stringContaining(place));
    expect(lines).toHaveLength(mistakes.length);
  });
});
