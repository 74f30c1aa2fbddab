/** Reads the manual's pages, follows and checks their links, and adds a page for each file or folder that they link. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { globbySync } from 'globby';
import { type Document, escapeHtml, type Link, parse, renderCode } from './markdown.ts';

export const homePath = 'README.md';
export const indexPath = 'docs/README.md';

const isInManual = (path: string): boolean => /^([^/]+|(docs|systems|src|examples)\/.+)\.md$/.test(path);
const isImage = (path: string): boolean => /\.(svg|png|jpe?g|gif|webp)$/i.test(path);

/** `path` is relative to the repository, and `url` to the site. */
export type Page = { readonly path: string; readonly url: string; readonly title: string } & (
  | { readonly kind: 'document'; readonly document: Document }
  | { readonly kind: 'source'; readonly html: string }
);

export interface Target {
  readonly page: Page;
  readonly anchor: string;
}

export interface Manual {
  readonly pages: ReadonlyMap<string, Page>;
  /** Images and other binary files, which the site holds unchanged. */
  readonly assets: ReadonlySet<string>;
  /** The page that each link leads to. */
  readonly targets: ReadonlyMap<Link['token'], Target>;
  readonly problems: readonly string[];
}

/** Addresses are relative, so that the site works under any prefix. */
export const hrefOf = (fromUrl: string, toUrl: string, anchor = ''): string => {
  const path = posix.relative(posix.dirname(`/${fromUrl}`), `/${toUrl}`);
  const encoded = encodeURI(path).replace(/[#?:]/g, encodeURIComponent);
  return anchor === '' ? encoded : `${encoded}#${encodeURIComponent(anchor)}`;
};

class Reader implements Manual {
  readonly pages = new Map<string, Page>();
  readonly assets = new Set<string>();
  readonly targets = new Map<Link['token'], Target>();
  readonly problems: string[] = [];
  readonly #root: string;
  readonly #files: ReadonlySet<string>;

  constructor(root: string) {
    this.#root = root;
    // Ignored files stay out, because a linked folder may hold a user's data directory. Keys need their own pattern,
    // because `keys new` does not add them to a .gitignore.
    const ignore = ['.git', '**/node_modules', '**/.ironkeel', '**/*.key'];
    const options = { cwd: root, dot: true, gitignore: true, followSymbolicLinks: false };
    this.#files = new Set(globbySync('**', { ...options, ignore }).sort());
  }

  read(): this {
    for (const path of [homePath, indexPath]) {
      if (!this.#files.has(path)) this.problems.push(`${join(this.#root, path)} is missing`);
    }
    for (const path of this.#files) if (isInManual(path)) this.#add(path);
    // The loop also visits the pages that it adds.
    for (const page of this.pages.values()) {
      for (const link of page.kind === 'document' ? page.document.links : []) {
        const address = String(link.token.attrGet(link.attribute));
        const problem = this.#follow(page, link, address);
        if (problem !== undefined) this.problems.push(`${page.path}:${link.line}: ${address}: ${problem}`);
      }
    }
    return this;
  }

  /** Points the link at its target in the site, or returns what is wrong with it. */
  #follow(from: Page, { token, attribute }: Link, address: string): string | undefined {
    if (/^([a-z][a-z\d+.-]*:|\/\/)/i.test(address)) {
      return attribute === 'src' ? 'the site works offline, so add this image to the repository' : undefined;
    }
    const [written = '', anchor = ''] = address.split('#').map(decodeURIComponent);
    const base = written.startsWith('/') ? '.' : posix.dirname(from.path);
    const path = written === '' ? from.path : posix.join(base, written).replace(/\/$/, '');
    const readme = posix.join(path, 'README.md');
    const target = this.#files.has(readme) ? readme : path;
    const url = this.#add(target);
    if (url === undefined) return 'no such file or folder in the repository';
    const page = this.pages.get(target);
    if (attribute === 'src' && !isImage(target)) return 'not an image';
    const headings = page?.kind === 'document' ? page.document.headings : [];
    if (anchor !== '' && !headings.some(({ id }) => id === anchor)) return `no such heading in ${target}`;
    token.attrSet(attribute, hrefOf(from.url, url, anchor));
    if (page !== undefined) this.targets.set(token, { page, anchor });
    return undefined;
  }

  /** Adds a file or a folder to the site. Returns its URL, or undefined if it does not exist. */
  #add(path: string): string | undefined {
    if (this.assets.has(path)) return path;
    const page = this.pages.get(path) ?? (this.#files.has(path) ? this.#filePage(path) : this.#folderPage(path));
    if (page !== undefined) this.pages.set(path, page);
    else if (this.#files.has(path)) this.assets.add(path);
    else return undefined;
    return page?.url ?? path;
  }

  /** A binary file has no page. */
  #filePage(path: string): Page | undefined {
    const text = readFileSync(join(this.#root, path), 'utf8');
    if (isImage(path) || text.includes('\0')) return undefined;
    if (!path.endsWith('.md')) {
      const html = renderCode(text, posix.basename(path).split('.').at(-1)!);
      return { kind: 'source', path, url: `${path}.html`, title: path, html };
    }
    const document = parse(text);
    const url = path.replace(/(?<=^|\/)README\.md$/, 'index.md').replace(/md$/, 'html');
    return { kind: 'document', path, url, title: document.headings[0]?.text ?? path, document };
  }

  #folderPage(path: string): Page | undefined {
    const url = `${path}/index.html`;
    const files = [...this.#files].filter((file) => file.startsWith(`${path}/`));
    if (files.length === 0) return undefined;
    const items = files.map((file) => {
      const href = escapeHtml(hrefOf(url, this.#add(file)!));
      return `<li><a href="${href}">${escapeHtml(posix.relative(path, file))}</a></li>`;
    });
    return { kind: 'source', path, url, title: `${path}/`, html: `<ul class="files">${items.join('\n')}</ul>` };
  }
}

export const readManual = (root: string): Manual => new Reader(root).read();
