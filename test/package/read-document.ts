/** A document as its reader follows it: commands to run, changes to make. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A fenced block, and the heading it stands under. */
export interface Block {
  readonly heading: string;
  readonly language: string;
  readonly text: string;
  /** The last line above it that is not empty. */
  readonly before: string;
}

export const blocksIn = (document: string): readonly Block[] => {
  const blocks: Block[] = [];
  let [heading, before] = ['', ''];
  let open: { readonly language: string; readonly lines: string[] } | undefined;
  for (const line of document.split('\n')) {
    if (line.startsWith('```')) {
      if (open === undefined) open = { language: line.slice(3), lines: [] };
      else {
        blocks.push({ heading, before, language: open.language, text: open.lines.join('\n') });
        open = undefined;
        before = '';
      }
    } else if (open !== undefined) open.lines.push(line);
    else if (line.startsWith('#')) heading = line.replace(/^#+ /, '');
    else if (line !== '') before = line;
  }
  return blocks;
};

/** Makes the change of a diff in the one file of `folder` where its old lines stand; what undoes it. */
export const applyDiff = (folder: string, diff: string): (() => void) => {
  const lines = diff.split('\n');
  const side = (other: string): string =>
    lines
      .filter((line) => !line.startsWith(other))
      .map((line) => line.slice(1))
      .join('\n');
  const [from, to] = [side('+'), side('-')];
  const places = readdirSync(folder)
    .filter((name) => /\.(ts|tla)$/.test(name) && name !== 'plants.ts')
    .map((name) => join(folder, name))
    .filter((path) => readFileSync(path, 'utf8').includes(from));
  const [path] = places;
  if (path === undefined || places.length > 1) throw new Error(`in ${places.length} files stands: ${from}`);
  const text = readFileSync(path, 'utf8');
  if (text.split(from).length !== 2) throw new Error(`more than once in ${path} stands: ${from}`);
  writeFileSync(
    path,
    text.replace(from, () => to),
  );
  return () => writeFileSync(path, text);
};
