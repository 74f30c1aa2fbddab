/**
 * Extracts the steps that a reader performs from a page of the manual.
 *
 * - A `console` block has commands after `$ `, each followed by its output. The output must match.
 * - An `sh` block runs as a whole. Its output is not compared.
 * - A block after a line that ends in "as `NAME`:" is saved as the file NAME.
 * - `<!-- not run: REASON -->` above a block skips it.
 * - `<!-- own terminal -->` above an `sh` block with `ironkeel dev` runs it in the background, until it is ready.
 * - `<!-- output varies -->` above a block ignores numbers, their units, yes/no values and which node leads.
 */
import { blocksIn } from '../package/read-document.js';

export interface Step {
  /** The page and heading, for failure messages. */
  readonly place: string;
  readonly heading: string;
  readonly command: string;
  /** The output that the page shows, if it is compared. */
  readonly output?: string;
  readonly varies: boolean;
}

const commandsIn = (text: string): readonly Pick<Step, 'command' | 'output'>[] => {
  if (!text.startsWith('$ ')) throw new Error(`a console block must start with "$ ": ${text}`);
  return text
    .split(/^\$ /m)
    .slice(1)
    .map((part) => {
      const [command = '', ...output] = part.split('\n');
      return { command, output: output.join('\n') };
    });
};

const inOwnTerminal = (command: string): string =>
  `${command} >dev.log 2>&1 &\nuntil grep -qs 'Ready in' dev.log; do kill -0 $!; sleep 0.2; done`;

export const stepsIn = (page: string, markdown: string): readonly Step[] =>
  blocksIn(markdown).flatMap(({ heading, language, text, before }): readonly Step[] => {
    if (/^<!-- not run: .+ -->$/.test(before)) return [];
    const common = { place: `${page}, "${heading}"`, heading, varies: before === '<!-- output varies -->' };
    const file = /as `([\w.-]+)`:$/.exec(before)?.[1];
    if (file !== undefined) return [{ ...common, command: `cat >${file} <<'END_OF_FILE'\n${text}\nEND_OF_FILE` }];
    if (language === 'console') return commandsIn(text).map((command) => ({ ...common, ...command }));
    if (before === '<!-- own terminal -->') return [{ ...common, command: inOwnTerminal(text) }];
    if (language === 'sh') return [{ ...common, command: text }];
    if (language === '') throw new Error(`${common.place}: give the block a language, such as sh, console or text`);
    return [];
  });

/** Whether `actual` is the output that the step shows. */
export const matches = ({ output, varies }: Step, actual: string): boolean => {
  // redis-cli adds quotes and "(error)" only on a terminal, and the pages show a terminal.
  const unquoted = (text: string): string => text.trim().replace(/^\(error\) |^"(.*)"$/, '$1');
  // Free ports have more digits than the documented ones, which widens table columns.
  const plain = (text: string): string => unquoted(text).replace(/ +/g, ' ');
  const masked = (text: string): string =>
    text
      .replace(/\d[\d,.]*( (batch(es)?|keys?|entr(y|ies)|([KMG]i)?B)\b)?/g, '0')
      // A new cluster gets its quota a moment after it serves, and the free ports decide which node sets it.
      .replace(/(?<=on disk|up leader) quota$| 0% of 0(, set by \w+)?$/gm, '')
      .replace(/(0 of 0) \w+$/gm, '$1')
      .replace(/\b(yes|no)\b/g, 'yes')
      .replace(/\b(follower|candidate|leader without quorum)\b/g, 'leader');
  if (output === undefined) return true;
  return varies ? masked(plain(output)) === masked(plain(actual)) : plain(output) === plain(actual);
};
