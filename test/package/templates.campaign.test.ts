/** Every template of `ironkeel new`, and every way to install Ironkeel. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { binFile } from '../../src/platform/package-root.js';
import { expectReloads } from './develop.js';
import { Outside } from './outside.js';
import { applyDiff, blocksIn } from './read-document.js';
import { createBeside, dependenciesOf, expectAnswers, expectSuccess, otherTemplates } from './templates.js';

/** A repository of the built package. npm would build one of the sources twice, which takes minutes. */
const gitUrl = async (outside: Outside): Promise<string> => {
  await expectSuccess(outside, `mkdir repository && tar -xf ${outside.packageFile} -C repository --strip-components=1`);
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -qm test';
  await expectSuccess(outside, `npm pkg delete scripts && git init -q && git add . && ${commit}`, 'repository');
  return `git+file://${outside.folder}/repository`;
};

describe.each([
  ['a tarball', async ({ packageFile }: Outside) => packageFile, /^file:\.\.\/ironkeel-.*\.tgz$/],
  ['a git URL', gitUrl, /^git\+file:.*\/repository#[0-9a-f]{40}$/],
])('from %s', (source, packageOf, dependency) => {
  const others = source === 'a tarball' ? otherTemplates : [];
  let outside: Outside;
  beforeAll(async () => {
    outside = await Outside.make();
    await expectSuccess(outside, `npx --package=${await packageOf(outside)} ironkeel new layers --template layers`);
    expect(dependenciesOf(outside, 'layers').ironkeel).toMatch(dependency);
    await expectSuccess(outside, 'npm install', 'layers');
    if (others.length === 0) return;
    for (const template of others) await createBeside(outside, 'layers', template);
    const solver = `z3-solver@${dependenciesOf(outside, 'monitored')['z3-solver']}`;
    await expectSuccess(outside, `npm install --no-save ${solver}`, 'layers');
  });
  afterAll(() => outside.clean());

  it.each([...others, 'layers'] as const)('%s passes its tests, and answers on three nodes', async (template) => {
    await expectSuccess(outside, 'npm test', template);
    await expectAnswers(outside, template);
  });

  it.each(others)('%s fails its check with the bug in its README', async (template) => {
    const project = join(outside.folder, template);
    await expectSuccess(outside, 'npm run check -- --seconds 1', template);
    const diff = blocksIn(readFileSync(join(project, 'README.md'), 'utf8')).find(({ language }) => language === 'diff');
    applyDiff(project, diff?.text ?? '');
    expect(await outside.run('npm run -s check', template)).toEqual({
      code: 1,
      said: expect.stringMatching(/^FAILED/),
    });
  });
});

describe('under npm run dev, from a tarball', () => {
  let outside: Outside;
  beforeAll(async () => {
    outside = await Outside.make();
  });
  afterAll(() => outside.clean());

  it.each(['layers', ...otherTemplates] as const)('%s takes edits, and survives broken ones', async (template) => {
    await expectSuccess(
      outside,
      `npx --package=${outside.packageFile} ironkeel new ${template} --template ${template}`,
    );
    await expectSuccess(outside, 'npm install --omit=dev', template);
    await expectReloads(outside, template);
  });
});

it('a project from a checkout contains its own package of Ironkeel', async ({ onTestFinished }) => {
  const outside = await Outside.make();
  onTestFinished(() => outside.clean());
  await expectSuccess(outside, `node '${binFile}' new handlers --template handlers`);
  expect(dependenciesOf(outside, 'handlers').ironkeel).toMatch(/^file:vendor\//);
  const filesOf = async (tarball: string): Promise<unknown> => (await outside.run(`tar -tf ${tarball} | sort`)).said;
  expect(await filesOf('handlers/vendor/*.tgz')).toEqual(await filesOf(outside.packageFile));
  await expectSuccess(outside, 'npm install --omit=dev', 'handlers');
  await expectAnswers(outside, 'handlers');
});
