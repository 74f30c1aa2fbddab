/**
 * Checks the Markdown files under a directory (by default the checkout):
 * - TypeScript blocks type-check as modules next to their page, or in the directory that it names in a comment.
 * - Relative links, and pages named in source files, exist.
 * - Only the page that lists the releases contains commit hashes. A second argument names another page.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import ts from 'typescript';

const root = resolve(process.argv[2] ?? '.');
const skipped = ['node_modules', 'dist', '.git', '.ironkeel', 'coverage'];
const problems = [];

const filesUnder = (dir, suffix, not = skipped) =>
  readdirSync(dir, { withFileTypes: true }).flatMap((entry) => {
    const path = join(dir, entry.name);
    if (entry.isDirectory()) return not.includes(entry.name) ? [] : filesUnder(path, suffix, not);
    return entry.name.endsWith(suffix) ? [path] : [];
  });

const report = (file, line, message) => problems.push(`${relative(root, file)}:${line}: ${message}`);

/** The fenced blocks of a document; `line` is that of the fence, from 1. */
const blocksOf = (lines) => {
  const blocks = [];
  let open;
  for (const [i, line] of lines.entries()) {
    if (!line.trimStart().startsWith('```')) open?.text.push(line);
    else if (open === undefined) open = { language: line.trim().slice(3), line: i + 1, text: [] };
    else {
      blocks.push({ ...open, end: i + 1 });
      open = undefined;
    }
  }
  return blocks;
};

/** A heading's anchor, as GitHub makes it. */
const anchorOf = (heading) =>
  heading
    .replace(/^#+\s*/, '')
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .trim()
    .replaceAll(' ', '-');

const anchorsOf = (file) =>
  new Set(
    readFileSync(file, 'utf8')
      .split('\n')
      .filter((line) => line.startsWith('#'))
      .map(anchorOf),
  );

const isInBlock = (line, blocks) => blocks.some((block) => line >= block.line && line <= block.end);

const checkLinks = (file, lines, blocks) => {
  for (const [i, line] of lines.entries()) {
    if (isInBlock(i + 1, blocks)) continue;
    for (const [, link] of line.replace(/`[^`]*`/g, '').matchAll(/\]\(([^)\s]+)\)/g)) {
      if (/^[a-z]+:/.test(link)) continue;
      const [path, anchor] = link.split('#');
      const target = path === '' ? file : resolve(dirname(file), path);
      if (!existsSync(target)) report(file, i + 1, `the link ${link} leads nowhere`);
      else if (anchor !== undefined && !anchorsOf(target).has(anchor)) report(file, i + 1, `${link}: no such heading`);
    }
  }
};

const releasesPage = process.argv[3] ?? 'docs/upgrade.md';

/**
 * An abbreviated or full hash has both digits and letters. A plain number counts only after the word "commit". Fenced
 * blocks are exempt, because program output contains trace hashes and digests.
 */
const commitHash = /(?<![\w/.-])(?=[a-f]*\d)(?=\d*[a-f])([\da-f]{7,12}|[\da-f]{40})\b|(?<=\b[Cc]ommit `?)\d{7,}\b/g;

const checkCommitHashes = (file, lines, blocks) => {
  if (file === join(root, releasesPage)) return;
  for (const [i, line] of lines.entries()) {
    if (isInBlock(i + 1, blocks)) continue;
    for (const [hash] of line.matchAll(commitHash)) {
      report(file, i + 1, `${hash} looks like a commit hash: name the release, or move it to ${releasesPage}`);
    }
  }
};

/** Type-checks all blocks in one program; each stands in memory, beside its document. */
const checkBlocks = (modules) => {
  const configFile = join(root, 'tsconfig.json');
  const config = ts.parseJsonConfigFileContent(ts.readConfigFile(configFile, ts.sys.readFile).config, ts.sys, root);
  // What an example declares, its reader uses.
  const options = { ...config.options, noEmit: true, noUnusedLocals: false, noUnusedParameters: false };
  const host = ts.createCompilerHost(options);
  const { fileExists, readFile, getSourceFile } = host;
  host.fileExists = (path) => modules.has(path) || fileExists(path);
  host.readFile = (path) => modules.get(path)?.text ?? readFile(path);
  host.getSourceFile = (path, ...rest) =>
    modules.has(path) ? ts.createSourceFile(path, modules.get(path).text, ...rest) : getSourceFile(path, ...rest);
  const program = ts.createProgram([...modules.keys()], options, host);
  for (const [path, { file, line }] of modules) {
    const source = program.getSourceFile(path);
    for (const d of [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)]) {
      const at = source.getLineAndCharacterOfPosition(d.start ?? 0).line;
      report(file, line + 1 + at, ts.flattenDiagnosticMessageText(d.messageText, ' '));
    }
  }
};

const modules = new Map();
for (const file of filesUnder(root, '.md')) {
  const lines = readFileSync(file, 'utf8').split('\n');
  const blocks = blocksOf(lines);
  checkLinks(file, lines, blocks);
  checkCommitHashes(file, lines, blocks);
  const beside = /^<!-- code blocks are beside (\S+) -->$/m.exec(lines.join('\n'))?.[1] ?? '.';
  const stem = resolve(dirname(file), beside, basename(file));
  for (const { language, line, text } of blocks) {
    if (language !== 'ts') continue;
    // A block that the reader saves keeps its name, so that later blocks can import it.
    const name = beside === '.' ? undefined : /as `([\w-]+\.ts)`:$/.exec(lines[line - 3] ?? '')?.[1];
    const saved = name && join(dirname(stem), name);
    modules.set(saved && !existsSync(saved) ? saved : `${stem}.${line}.ts`, {
      file,
      line,
      text: `${text.join('\n')}\nexport {};\n`,
    });
  }
}
if (modules.size > 0) checkBlocks(modules);

const commentColumnsMax = 120;
for (const file of ['.ts', '.mjs', '.cjs'].flatMap((suffix) => filesUnder(root, suffix))) {
  // Tests name documents that are made up.
  const madeUp = relative(root, file).startsWith('test');
  for (const [i, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    if (/^\s*(\/\/|\/?\*)/.test(line) && line.length > commentColumnsMax) {
      report(file, i + 1, `a comment of ${line.length} columns: wrap it at ${commentColumnsMax}`);
    }
    for (const [path] of madeUp ? [] : line.matchAll(/\bdocs\/[\w/-]+\.md/g)) {
      if (!existsSync(join(root, path))) report(file, i + 1, `${path} is not there`);
    }
  }
}

for (const problem of problems) console.error(problem);
console.log(`docs: ${modules.size} code blocks, ${problems.length} problems`);
process.exitCode = problems.length === 0 ? 0 : 1;
