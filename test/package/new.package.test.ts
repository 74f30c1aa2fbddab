/**
 * `ironkeel new` from the packed package, in an empty folder: its README is followed word by word, by the commands that
 * it names and no others. CI follows the first sections only.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts, releasePorts } from '../../src/tools/processes/free-ports.js';
import { isCampaign } from '../campaign-size.js';
import { type Ended, Outside } from './outside.js';
import { applyDiff, type Block, blocksIn } from './read-document.js';
import { createBeside, expectAnswers } from './templates.js';

let outside: Outside;
let ports: readonly number[] = [];
let created: Ended;
let blocks: readonly Block[] = [];
const project = (): string => join(outside.folder, 'queue');

beforeAll(async () => {
  outside = await Outside.make();
  const { packageFile } = outside;
  created = await outside.run(`npx --package=${packageFile} ironkeel new queue --template layers`);
  blocks = blocksIn(readFileSync(join(project(), 'README.md'), 'utf8'));
  ports = await freePorts(3);
  outside.usePorts(join(project(), 'cluster.yaml'), ports);
  for (const line of commandsOf('queue')) {
    const { code, said } = await outside.run(line, 'queue');
    expect(code, said).toBe(0);
  }
});

afterAll(() => {
  releasePorts(ports);
  outside.clean();
});

const under = (heading: string, language: string): readonly string[] =>
  blocks.filter((block) => block.heading === heading && block.language === language).map(({ text }) => text);

/** The lines that are to be typed under a heading. */
const commandsOf = (heading: string): readonly string[] => under(heading, '').flatMap((text) => text.split('\n'));

const follow = (heading: string, then?: () => Promise<void>): Promise<readonly Ended[]> =>
  outside.follow(commandsOf(heading), 'queue', then);

const take = (): Promise<Ended> => outside.run('npx ironkeel client --config cluster.yaml take', 'queue');

describe('a new project', () => {
  it('is created by one command, which prints the next steps', () => {
    expect(created).toMatchObject({ code: 0, said: expect.stringContaining('cd queue && npm install && npm test') });
  });

  it('depends on the package file that created it', () => {
    const { dependencies } = JSON.parse(readFileSync(join(project(), 'package.json'), 'utf8'));
    expect(join(project(), dependencies.ironkeel.replace('file:', ''))).toBe(outside.packageFile);
  });

  // templates.campaign.test.ts runs every template.
  it.runIf(isCampaign).each(['pluscal'] as const)(
    'can have the template %s, whose three nodes answer through connect',
    async (template) => {
      await createBeside(outside, 'queue', template);
      await expectAnswers(outside, template);
    },
  );

  it('runs on three processes with only its protocol, and answers a client', async () => {
    const [first, status, explored] = await follow('Run the protocol alone', async () => {
      expect(await outside.run('node client.js', 'queue')).toEqual({ code: 0, said: '2\n' });
    });
    expect(first).toEqual({ code: 0, said: '1\n' });
    expect(status?.code).toBe(0);
    expect(explored).toMatchObject({
      code: 0,
      said: expect.stringMatching(/\d{3} distinct[\s\S]*0 violations; complete/),
    });
  });

  it.runIf(isCampaign)('runs on three processes with its host code, and is simulated', async () => {
    const [simulated] = await follow('The host', async () => {
      expect(await take()).toEqual({ code: 0, said: '3\n' });
    });
    expect(simulated).toMatchObject({ code: 0, said: expect.stringContaining('240 runs') });
    expect(simulated?.said).toContain('\n0 violations');
  });

  it.runIf(isCampaign)(
    'has its judge catch a host bug, also on real nodes, which fall back to the protocol',
    async () => {
      const [planted] = await follow('A bug in the host');
      expect(planted).toMatchObject({ code: 1, said: expect.stringContaining('VIOLATION (host refinement)') });
      const undo = applyDiff(project(), under('A bug in the host', 'diff')[0] ?? '');
      try {
        await follow('The host', async () => {
          expect((await take()).said + (await take()).said).toBe('4\n5\n');
        });
      } finally {
        undo();
      }
    },
  );

  it.runIf(isCampaign)(
    'has an invariant find a bug shared by host and protocol, with a small counterexample',
    async () => {
      const [found, replayed, exported] = await follow('A bug in both');
      expect(found).toMatchObject({ code: 1, said: expect.stringContaining('VIOLATION (invariant)') });
      const [, steps, recorded] = /: (\d+) steps of .*; (\d+) steps were recorded/.exec(found?.said ?? '') ?? [];
      expect(Number(steps)).toBeLessThanOrEqual(Number(recorded));
      expect(Number(steps)).toBeLessThan(8);
      expect(replayed).toMatchObject({ code: 1, said: expect.stringContaining('reproduced with the same steps') });
      expect(exported?.code).toBe(0);
      const undo = under('A bug in both', 'diff').map((diff) => applyDiff(project(), diff));
      const simulated = await outside.run('npx ironkeel simulate ./system.ts --runs 20', 'queue');
      for (const one of undo) one();
      expect(simulated).toMatchObject({ code: 1, said: expect.stringContaining('VIOLATION (invariant)') });
    },
  );

  it.runIf(isCampaign)("accepts the guide's first change, which the judge then requires in the host", async () => {
    const [messages = '', protocol = '', ...others] = under('The first change', 'diff');
    for (const diff of [messages, protocol]) applyDiff(project(), diff);
    const half = await outside.run('npm test', 'queue');
    expect(half).toMatchObject({ code: 1, said: expect.stringContaining('answer') });
    for (const diff of others) applyDiff(project(), diff);
    expect(await outside.run('npm test', 'queue')).toMatchObject({ code: 0 });
    await follow('The host', async () => {
      await take();
      const asked = await outside.run('npx ironkeel client --config cluster.yaml ask', 'queue');
      expect(asked).toEqual({ code: 0, said: '6\n' });
    });
  });
});
