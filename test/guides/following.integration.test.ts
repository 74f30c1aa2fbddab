/** The conventions by which the tests follow the manual's pages. */
import { describe, expect, it } from 'vitest';
import { stepsIn } from './page-steps.js';
import { follow } from './reader-shell.js';

describe('following a page', () => {
  const block = (language: string, text: string, above = 'Text.'): string =>
    `${above}\n\`\`\`${language}\n${text}\n\`\`\`\n`;
  const problemsOf = (markdown: string, timeoutMs?: number): Promise<readonly string[]> =>
    follow(stepsIn('page.md', markdown), timeoutMs);

  it('saves files, keeps variables, and skips blocks that are marked', async () => {
    const markdown = [
      block('yaml', 'a: 1', 'Save this as `x.yaml`:'),
      block('sh', 'file=x.yaml'),
      block('sh', 'false', '<!-- not run: it would fail -->'),
      block('console', '$ cat $file\na: 1'),
    ];
    expect(await problemsOf(markdown.join('\n'))).toEqual([]);
  });

  it('reports different output, and ignores numbers only where the output varies', async () => {
    const varies = '<!-- output varies -->';
    expect(await problemsOf(block('console', '$ echo 2 keys\n1 keys'))).toEqual([expect.stringContaining('2 keys')]);
    expect(await problemsOf(block('console', '$ echo 2 keys\n1 keys', varies))).toEqual([]);
    expect(await problemsOf(block('console', '$ echo 2 locks\n1 keys', varies))).toHaveLength(1);
  });

  it('reports a command that fails or never ends', async () => {
    const failed = [expect.stringContaining('failed or timed out')];
    expect(await problemsOf(block('sh', 'false\ntrue'))).toEqual(failed);
    expect(await problemsOf(block('sh', 'sleep 600'), 200)).toEqual(failed);
  });

  it('refuses a block without a language', () => {
    expect(() => stepsIn('page.md', block('', 'ironkeel status'))).toThrow('give the block a language');
  });
});
