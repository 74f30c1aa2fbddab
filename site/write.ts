/** Writes the site: Eleventy puts each page into the layout, and Pagefind makes the search index. */
import { rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import Eleventy from '@11ty/eleventy';
import * as pagefind from 'pagefind';
import { hrefOf, type Manual, type Page } from './manual.ts';
import { render } from './markdown.ts';
import { notFoundPage } from './not-found.ts';
import { type Group, sidebarOf } from './sidebar.ts';

const isDesignNote = (path: string): boolean =>
  /^(docs\/adr|src|systems|bench|test|api)\/|^(ARCHITECTURE|CONTRIBUTING)\.md$/.test(path);

/** What theme/page.njk shows. */
const viewOf = (page: Page, sidebar: readonly Group[]): object => ({
  url: page.url,
  title: page.title,
  kind: page.kind,
  html: page.kind === 'document' ? render(page.document) : page.html,
  outline: page.kind === 'document' ? page.document.headings.filter(({ level }) => level === 2 || level === 3) : [],
  isSearched: !isDesignNote(page.path),
  // The search ranks the manual above the examples and the changelog.
  searchWeight: page.path.startsWith('docs/') ? undefined : 0.4,
  openGroup: sidebar.findIndex(({ columns }) =>
    columns.some(({ entries }) => entries.some((entry) => entry.page === page && entry.anchor === '')),
  ),
});

const writePages = async (manual: Manual, root: string, output: string): Promise<void> => {
  // Eleventy resolves every path against the working directory.
  process.chdir(import.meta.dirname);
  const sidebar = sidebarOf(manual);
  const views = [...manual.pages.values()].map((page) => viewOf(page, sidebar));
  const eleventy = new Eleventy('theme', relative('.', output), {
    configPath: false,
    quietMode: true,
    config: (config) => {
      config.addGlobalData('views', views);
      // Eleventy copies global data for each page. A function keeps it from copying the sidebar's documents.
      config.addGlobalData('site', { sidebar: () => sidebar, href: hrefOf });
      config.addPassthroughCopy({ 'theme/site.css': 'site.css', 'theme/site.js': 'site.js' });
      for (const path of manual.assets) config.addPassthroughCopy({ [relative('.', join(root, path))]: path });
    },
  });
  eleventy.disableLogger();
  await eleventy.write();
};

const writeSearchIndex = async (output: string): Promise<void> => {
  const checked = <A extends { errors: string[] }>(result: A): A => {
    if (result.errors.length > 0) throw new Error(`Pagefind failed: ${result.errors.join('; ')}`);
    return result;
  };
  try {
    const index = checked(await pagefind.createIndex()).index!;
    checked(await index.addDirectory({ path: output }));
    checked(await index.writeFiles({ outputPath: join(output, 'pagefind') }));
  } finally {
    await pagefind.close();
  }
};

/** Replaces the directory `output` with the site. */
export const writeSite = async (manual: Manual, root: string, output: string): Promise<void> => {
  rmSync(output, { recursive: true, force: true });
  await writePages(manual, root, output);
  await writeSearchIndex(output);
  writeFileSync(join(output, '404.html'), notFoundPage);
};
