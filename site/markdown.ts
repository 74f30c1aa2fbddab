/** Parses and renders Markdown with GitHub's anchors. HTML comments are dropped, and other HTML is shown as text. */
import GithubSlugger from 'github-slugger';
import MarkdownIt, { type Token } from 'markdown-it';
import { highlight } from './highlight.ts';

export interface Heading {
  readonly level: number;
  readonly id: string;
  readonly text: string;
}

/** A link or an image, with the token's attribute that holds its address. */
export interface Link {
  readonly token: Token;
  readonly attribute: 'href' | 'src';
  readonly line: number;
}

export interface Document {
  readonly tokens: Token[];
  readonly headings: readonly Heading[];
  readonly links: readonly Link[];
}

/** A table's cell with more characters keeps a readable width on a phone. */
const proseLengthMin = 30;

const markdown = new MarkdownIt({ html: false, linkify: true });
// Otherwise a file name such as README.md would become a link to a host.
markdown.linkify.set({ fuzzyLink: false, fuzzyEmail: false });

markdown.block.ruler.before(
  'html_block',
  'comment',
  (state, start, end, silent) => {
    const from = state.bMarks[start]! + state.tShift[start]!;
    if (!state.src.startsWith('<!--', from)) return false;
    const close = state.src.indexOf('-->', from);
    const last = state.eMarks.findIndex((mark) => mark > close);
    // If text follows the comment on its line, the inline rule drops it.
    if (close < 0 || last >= end || state.src.slice(close + '-->'.length, state.eMarks[last]).trim()) return false;
    if (!silent) state.line = last + 1;
    return true;
  },
  { alt: ['paragraph', 'reference', 'blockquote'] },
);

markdown.inline.ruler.before('html_inline', 'comment', (state) => {
  const close = state.src.startsWith('<!--', state.pos) ? state.src.indexOf('-->', state.pos) : -1;
  if (close >= 0) state.pos = close + '-->'.length;
  return close >= 0;
});

// Wide tables and code scroll by themselves, which a keyboard can do only if they take the focus.
const { rules } = markdown.renderer;
rules.table_open = () => '<div class="table" tabindex="0"><table>\n';
rules.table_close = () => '</table></div>\n';
rules.fence = (tokens, i) => renderCode(tokens[i]!.content, tokens[i]!.info.trim().split(' ')[0]!);
// The search lists each heading that has an ID as a section, which would repeat the page's title.
rules.heading_open = (tokens, i, options, _, renderer) =>
  tokens[i]!.tag === 'h1'
    ? `<h1><span${renderer.renderAttrs(tokens[i]!)}></span>`
    : renderer.renderToken(tokens, i, options);

export const escapeHtml = (text: string): string => markdown.utils.escapeHtml(text);

export const renderCode = (code: string, language: string): string =>
  `<pre tabindex="0"><code>${highlight(code, language)}</code></pre>\n`;

/** The text of an inline token, without its markup. */
export const textOf = (inline: Token): string =>
  (inline.children ?? [])
    .map(({ type, content }) => (type === 'text' || type === 'code_inline' ? content : ''))
    .join('');

export const parse = (text: string): Document => {
  const tokens = markdown.parse(text, {});
  const slugger = new GithubSlugger();
  const headings: Heading[] = [];
  const links: Link[] = [];
  let line = 1;
  for (const [i, block] of tokens.entries()) {
    // A table's cell has no position, so it takes that of its row.
    if (block.map) line = block.map[0] + 1;
    if (block.type === 'heading_open') {
      const title = textOf(tokens[i + 1]!);
      const id = slugger.slug(title);
      block.attrSet('id', id);
      headings.push({ level: Number(block.tag.slice(1)), id, text: title });
    }
    if (block.type === 'td_open' && textOf(tokens[i + 1]!).length > proseLengthMin) block.attrSet('class', 'prose');
    for (const token of block.children ?? []) {
      if (token.type === 'softbreak' || token.type === 'hardbreak') line++;
      if (token.type === 'link_open') links.push({ token, attribute: 'href', line });
      if (token.type === 'image') links.push({ token, attribute: 'src', line });
    }
  }
  return { tokens, headings, links };
};

export const render = ({ tokens }: Document): string => markdown.renderer.render(tokens, markdown.options, {});
