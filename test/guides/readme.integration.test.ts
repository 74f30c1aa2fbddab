import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { blocksIn } from '../package/read-document.js';
import { itHasWorkingCommands, page } from './manual.js';
import type { Step } from './page-steps.js';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const ofTemplate = (file: string): string => read(`templates/replicated/${file}`).replaceAll('NAME', 'bank');

/** These steps stand for `ironkeel new` and `npm install`. */
const project: readonly Step[] = Object.entries({
  'system.ts': ofTemplate('system.ts'),
  'cluster.yaml': ofTemplate('cluster.yaml'),
  'package.json': '{ "type": "module" }\n',
}).map(([file, text]) => ({
  place: 'the template',
  heading: '',
  varies: false,
  command: `cat >${file} <<'END_OF_FILE'\n${text}END_OF_FILE`,
}));

it('the README shows the service that a new project has', () => {
  const shown = blocksIn(read('README.md')).find(({ language }) => language === 'ts');
  expect(shown?.text).toBe(
    ofTemplate('system.ts')
      .replace(/^ *\/[/*].*\n/gm, '')
      .trim(),
  );
});

itHasWorkingCommands('the README', () => [...project, ...page('README.md')], { needs: ['curl'] });
