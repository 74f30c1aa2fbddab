/** Assembles a page from its built script and style sheet. A page is one file, and loads nothing from another host. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../platform/package-root.js';
import { escapeHtml, pageJson } from './escape.js';

export interface PageParts {
  /** The directory in `web/`. */
  readonly page: 'viewer' | 'dashboard';
  readonly title: string;
  readonly data: unknown;
  /** Whether the page may send requests to the server that it came from. */
  readonly isServed: boolean;
}

const built = (name: string): string => readFileSync(join(packageRoot, 'dist', 'web', name), 'utf8');

const digestOf = (text: string): string => `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

/** The text of the page. Its policy allows only its own script and style sheet, whatever `data` holds. */
export const pageOf = ({ page, title, data, isServed }: PageParts): string => {
  const script = built(`${page}.js`);
  const style = built(`${page}.css`);
  const requests = isServed ? "; connect-src 'self'; img-src 'self'" : '';
  const policy = `default-src 'none'; base-uri 'none'; style-src ${digestOf(style)}; script-src ${digestOf(script)}`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${policy}${requests}">
<title>${escapeHtml(title)} · Ironkeel</title>
<style>${style}</style>
</head>
<body>
<div id="app"></div>
<noscript>This page needs JavaScript.</noscript>
<script type="application/json" id="data">${pageJson(data)}</script>
<script>${script}</script>
</body>
</html>
`;
};
