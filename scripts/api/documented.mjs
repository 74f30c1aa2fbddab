/** What the user docs of a release show. The promise to programs covers only these names. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const isSource = (path) => /\.[cm]?[jt]s$/.test(path);

/** The manual, the systems' READMEs, the examples and the templates, as paths from `checkout`. */
const userFilesOf = (checkout) => {
  const under = (directory) =>
    existsSync(join(checkout, directory))
      ? readdirSync(join(checkout, directory), { recursive: true }).map((name) => join(directory, name))
      : [];
  const readmes = under('systems').filter((path) => /^systems.[^\\/]+.README\.md$/.test(path));
  return [
    ...readdirSync(checkout).filter((name) => name === 'README.md'),
    ...readmes,
    ...['docs', 'examples', 'templates'].flatMap(under),
  ].filter((path) => (path.endsWith('.md') || isSource(path)) && !path.includes('node_modules'));
};

/** The text of a source file without its comments, or the code blocks and inline code of a page. */
const codeIn = (path, text) =>
  isSource(path)
    ? text.replace(/\/\*[\s\S]*?\*\/|\/\/.*/g, '')
    : (text.match(/```[\s\S]*?```|`[^`\n]*`/g) ?? []).join(' ');

/** Every identifier that the user docs of `checkout` have as code, sorted. */
export const documentedNamesOf = (checkout) => {
  const code = userFilesOf(checkout).map((path) => codeIn(path, readFileSync(join(checkout, path), 'utf8')));
  return [...new Set(code.join(' ').match(/(?<![\w+/])[A-Za-z_]\w*/g))].sort();
};

/**
 * Whether a finding about declarations concerns only `names`. A type needs no name of its own in the docs, because a
 * program can reach it through a signature.
 */
export const isDocumented = (finding, names) => {
  // A field that is now required may be new, so the docs cannot have shown it.
  const [path] = finding.replace(/\.\w+: now required$/, '').split(': ');
  const removed = /: export (\w+) removed$/.exec(finding)?.slice(1);
  return (removed ?? path.match(/(?<=\.)\w+/g) ?? []).every((name) => names.has(name));
};
