/** Derives the sidebar from the index, so that no second list of pages exists. */
import { posix } from 'node:path';
import { homePath, indexPath, type Manual, type Page, type Target } from './manual.ts';
import { type Document, textOf } from './markdown.ts';

export interface Entry extends Target {
  readonly title: string;
}

/** A row of a table in the index. `section` is the heading above the table, and a column is named by its header. */
export interface Group {
  readonly section: string;
  readonly title: string;
  readonly columns: { readonly title: string; readonly entries: Entry[] }[];
}

const folderTitles: Readonly<Record<string, string>> = { systems: 'Systems', src: 'Internals', examples: 'Examples' };

const entryOf = ({ page, anchor }: Target): Entry => {
  const heading = page.kind === 'document' ? page.document.headings.find(({ id }) => id === anchor) : undefined;
  return { page, anchor, title: heading?.text ?? page.title };
};

const groupsOfIndex = ({ tokens }: Document, { targets }: Manual): Group[] => {
  const groups: Group[] = [];
  let section = '';
  let headers: string[] = [];
  let column = 0;
  for (const [i, token] of tokens.entries()) {
    const inline = tokens[i + 1]!;
    if (token.type === 'heading_open' && token.tag !== 'h1') section = textOf(inline);
    if (token.type === 'table_open') headers = [];
    if (token.type === 'th_open') headers.push(textOf(inline));
    if (token.type === 'tr_open') column = 0;
    if (token.type !== 'td_open') continue;
    if (column === 0) groups.push({ section, title: textOf(inline), columns: [] });
    const entries = (inline.children ?? []).flatMap((child) => targets.get(child) ?? []).map(entryOf);
    if (entries.length > 0) groups.at(-1)!.columns.push({ title: headers[column]!, entries });
    column++;
  }
  return groups.filter(({ columns }) => columns.length > 0);
};

/** The group's title for a page that the index omits: that of its folder's README in docs, or of its top folder. */
const groupTitleOf = ({ path }: Page, { pages }: Manual): string => {
  const top = path.split('/')[0]!;
  const readme = posix.join(posix.dirname(path), 'README.md');
  const own = top === 'docs' && readme !== indexPath ? pages.get(readme)?.title : undefined;
  return own ?? folderTitles[top] ?? 'Other pages';
};

/** Every Markdown page is in a group, except for the home page and the index, which the layout links. */
export const sidebarOf = (manual: Manual): readonly Group[] => {
  const index = manual.pages.get(indexPath);
  const groups = index?.kind === 'document' ? groupsOfIndex(index.document, manual) : [];
  const entries = groups.flatMap(({ columns }) => columns).flatMap((column) => column.entries);
  const listed = new Set([homePath, indexPath, ...entries.flatMap(({ page, anchor }) => (anchor ? [] : page.path))]);
  // A folder's README comes before the folder's other pages.
  const sortKey = ({ path }: Page): string => path.replace(/README\.md$/, '').replaceAll('/', ' ');
  const others = [...manual.pages.values()]
    .filter(({ kind, path }) => kind === 'document' && !listed.has(path))
    .sort((a, b) => (sortKey(a) < sortKey(b) ? -1 : 1));
  const byTitle = new Map<string, Page[]>(Object.values(folderTitles).map((title) => [title, []]));
  for (const page of others) byTitle.getOrInsert(groupTitleOf(page, manual), []).push(page);
  return groups.concat(
    [...byTitle]
      .filter(([, pages]) => pages.length > 0)
      .map(([title, pages]) => ({
        section: 'More',
        title,
        columns: [{ title: '', entries: pages.map((page) => entryOf({ page, anchor: '' })) }],
      })),
  );
};
