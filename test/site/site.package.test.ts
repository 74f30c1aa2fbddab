/** The manual as a site. These tests are skipped until `npm run site` or `.ci/run` has installed its tools. */
import { existsSync, globSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { Bench, type Ended } from '../cli/command-line.js';
import { addressOf, axeViolations, chromiumPath, Pages, patiently } from '../web/browser.js';

const root = fileURLToPath(new URL('../..', import.meta.url));
const program = join(root, 'site/main.ts');
const fence = '```';

describe.runIf(existsSync(join(root, 'site/node_modules')))('the site', () => {
  let bench: Bench;
  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  const build = (files: Readonly<Record<string, string>>): Promise<Ended> => {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(bench.folder, path)), { recursive: true });
      bench.file(path, text);
    }
    return bench.startWith({ program }, ['--build', '--root', bench.folder]).ended;
  };

  it('is not built while a link is broken, and names each one', async () => {
    const { code, stderr } = await build({
      'README.md': '# Home\n\n[a](docs/gone.md) and\n[b](docs/README.md#gone), [fine](docs#index)\n\n![c](gone.svg)',
      'docs/README.md': `# Index\n\n| A |\n|---|\n| [d](../a.log) |\n\n![e](http://127.0.0.1/e.png) [f](#code)\n${fence}\n# code\n${fence}`,
      '.gitignore': '*.log',
      'a.log': 'secret',
    });
    expect(stderr.trimEnd().split('\n')).toEqual([
      'README.md:3: docs/gone.md: no such file or folder in the repository',
      'README.md:4: docs/README.md#gone: no such heading in docs/README.md',
      'README.md:6: gone.svg: no such file or folder in the repository',
      'docs/README.md:5: ../a.log: no such file or folder in the repository',
      'docs/README.md:7: http://127.0.0.1/e.png: the site works offline, so add this image to the repository',
      'docs/README.md:7: #code: no such heading in docs/README.md',
      'The site was not built.',
    ]);
    expect(code).toBe(1);
    expect(existsSync(join(bench.folder, 'site'))).toBe(false);
  });

  it('shows text as written, hides comments, and has a page for each linked file and folder', async () => {
    const ended = await build({
      'README.md': [
        '# Home',
        '<!-- hidden\n\nhidden -->',
        '<NAME>\n{{ x }} {% y %} []<>P /\\ Q <!-- hidden --> README.md `<!-- shown -->`',
        '## 1. `a_b` & c++',
        '## 1. `a_b` & c++',
        '[again](#1-a_b--c-1) [folder](examples/) [license](LICENSE)',
        `${fence}tla\nx' = <<1>>\n${fence}`,
      ].join('\n\n'),
      'docs/README.md': '# Index\n\n## Operators\n\n| Topic | Guides |\n|---|---|\n| Run | [z](z.md), [a](a.md#part) |',
      'docs/z.md': '# Last <one>',
      'docs/a.md': '# First\n\n## Part',
      'examples/Spec.tla': '{{ a }} <b>',
      'examples/a.key': 'secret',
      'examples/data/wal': 'secret',
      '.gitignore': 'data/',
      LICENSE: 'MIT',
    });
    expect(ended).toMatchObject({ code: 0, stderr: '' });
    const read = (path: string): string => readFileSync(join(bench.folder, 'site/dist', path), 'utf8');
    const home = read('index.html');
    expect(home).toContain(
      '&lt;NAME&gt;\n{{ x }} {% y %} []&lt;&gt;P /\\ Q  README.md <code>&lt;!-- shown --&gt;</code>',
    );
    expect(home).toContain('= &lt;&lt;1&gt;&gt;');
    expect(home).not.toContain('hidden');
    expect(home).toContain('<a href="examples/index.html">folder</a> <a href="LICENSE.html">license</a>');
    const sidebar = /class="sidebar".*?>(.*?)<\/nav>/s.exec(home)?.[1]?.replace(/(\s*<[^>]+>\s*)+/g, '|');
    expect(sidebar).toBe('|Overview|Index|Operators|Run|Last &lt;one&gt;|Part|More|Other pages|First|');
    expect(read('examples/index.html')).toContain(
      '<ul class="files"><li><a href="Spec.tla.html">Spec.tla</a></li></ul>',
    );
    expect(read('examples/Spec.tla.html')).toContain('{{ a }} &lt;b&gt;');
  });

  it('type-checks', async () => {
    const tsc = { program: join(root, 'node_modules/typescript-7/bin/tsc') };
    expect(await bench.startWith(tsc, ['-p', join(root, 'site')]).ended).toMatchObject({ code: 0, stdout: '' });
  });

  it.runIf(chromiumPath)('serves every page of the manual, with a sidebar and an offline search', async () => {
    const address = await addressOf(bench.startWith({ program }, ['--port', '0']));
    expect(address).toMatch(/^http:\/\/127\.0\.0\.1:/);
    const pages = await Pages.launch();
    onTestFinished(() => pages.close());
    const page = await pages.open(address);
    const sidebar = page.getByRole('navigation', { name: 'Manual' });

    const listed = await sidebar.locator('a').evaluateAll((links) => links.map((link) => link.getAttribute('href')));
    const documents = globSync(['*.md', '{docs,systems,src,examples}/**/*.md'], { cwd: root });
    expect(listed).toEqual(
      expect.arrayContaining(documents.map((path) => path.replace('README.md', 'index.md').replace(/md$/, 'html'))),
    );
    expect(await page.evaluate('[...document.images].map((image) => image.naturalWidth)')).not.toContain(0);

    await page.setViewportSize({ width: 390, height: 800 });
    await page.emulateMedia({ colorScheme: 'dark' });
    const overflow = (): Promise<number> => page.evaluate('document.documentElement.scrollWidth - innerWidth');
    expect(await overflow()).toBe(0);
    expect(await sidebar.isVisible()).toBe(false);
    await page.getByRole('button', { name: 'Menu' }).click();
    await sidebar.getByRole('link', { name: 'Index', exact: true }).click();
    await page.waitForURL('**/docs/index.html');
    expect(await overflow()).toBe(0);
    expect(await axeViolations(page)).toEqual([]);

    await page.getByRole('button', { name: 'Search' }).click();
    await page.locator('dialog input').fill('OVER_BUDGET');
    await page.locator('dialog a').first().click();
    await page.waitForURL((url) => !url.pathname.endsWith('/docs/index.html'));
    expect(await page.locator('main').textContent()).toContain('OVER_BUDGET');
    expect(await overflow()).toBe(0);

    await page.goto(`${address}docs/services.html`);
    const outline = page.getByRole('navigation', { name: 'On this page' });
    await page.getByRole('button', { name: 'Contents' }).click();
    expect(await axeViolations(page)).toEqual([]);
    await outline.getByRole('link', { name: 'Time and timers' }).click();
    await page.waitForURL('**#time-and-timers');
    expect([await outline.isVisible(), await overflow()]).toEqual([false, 0]);

    await page.getByRole('button', { name: 'Search' }).click();
    for (const [query, path] of [
      ['rotate a password', 'secure'],
      ['how to back up a cluster', 'backup'],
      ['timers', 'services'],
      ['idempotency key CORS kumquat', 'http'],
    ] as const) {
      await page.locator('dialog input').fill(query);
      await expect
        .poll(() => page.locator('dialog a').first().getAttribute('href'), patiently)
        .toContain(`docs/${path}.html`);
    }
    // Only the design notes have this word.
    await page.locator('dialog input').fill('"zxid"');
    await expect.poll(() => page.locator('dialog a').count(), patiently).toBe(0);
    expect(pages.takeProblems()).toEqual([]);

    expect((await page.goto(`${address}docs/no/such-page.html`))?.status()).toBe(404);
    await page.getByRole('link', { name: 'Open the index' }).click();
    await page.waitForURL('**/docs/index.html');
    // The browser itself logs the status.
    expect((await pages.closePages()).filter((problem) => !problem.includes('404'))).toEqual([]);
  });
});
