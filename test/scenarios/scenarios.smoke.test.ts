/** Runs the scenarios of every system, and tests the commands and their errors. */

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { scenarioSuite } from '../../src/vitest/index.js';
import { lock } from '../../systems/lock/system.js';
import { lockServ } from '../../systems/lockserv/system.js';

const systems = fileURLToPath(new URL('../../systems/', import.meta.url));

for (const name of globSync('*', { cwd: systems }))
  scenarioSuite(await systemNamed(name), join(systems, name, 'scenarios'));

describe('a scenario', () => {
  it('regenerates the same text, whatever output was below its commands', async () => {
    const told = await lock.scenario('# Why.\n> cluster 2\nold words\n> run a');
    expect(told).toMatch(/^# Why\.\n> cluster 2\n\n> run a\na: grant\n/);
    expect(await lock.scenario(told)).toBe(told);
  });

  it('prints nothing for hidden events, or for commands after ">>"', async () => {
    const told = await lock.scenario('> hide transfer\n>> cluster 2\n>> run a\n> deliver');
    expect(told).toMatch(/^> hide transfer\n>> cluster 2\n>> run a\n\n> deliver\nb: /);
    expect(told).not.toContain('<- a transfer');
    expect(await lock.scenario(told)).toBe(told);
  });

  it('prints only what the last "only" names', async () => {
    const told = await lock.scenario('> only grant\n>> cluster 2\n> run a\n> only\n> deliver');
    expect(told).toMatch(/> run a\na: grant\n\n> only\n\n> deliver\nb <- a transfer: /);
  });

  it('loses the packets that cross a partition, until it heals', async () => {
    const cut = '> only accept\n>> cluster 2\n>> run a\n>> partition b\n> wait 1000 500';
    expect(await lock.scenario(cut)).not.toContain('b: accept');
    expect(await lock.scenario(`${cut}\n>> heal\n> wait 1000 500`)).toContain('b: accept');
  });

  it('lists the choices of a parameter that has another value', async () => {
    const told = (await systemNamed('wormspace')).scenario('> cluster 3 registers=ring');
    await expect(told).rejects.toThrow('line 1: registers must be one of paxos, chain, but is ring');
  });

  it('reports a violation, wherever it happens', async () => {
    const story = readFileSync(join(systems, 'lockserv/scenarios/repeated.txt'), 'utf8');
    const told = await lockServ.scenario(story.replace(/^> /gm, '>> '));
    expect(told.split('\n').filter((line) => /^[^#>]/.test(line))).toEqual([expect.stringMatching(/^VIOLATION /)]);
  });

  it.each([
    ['> run a', /^line 1: a scenario must begin with "cluster N"$/],
    ['> cluster 1', /^line 1: .*nodes/],
    ['> cluster 2 speed=3', /^line 1: unknown parameter "speed": choose from /],
    ['> cluster 2\n> run c', /^line 2: there is no node "c"$/],
    ['> cluster 2\n> crash a\n> run a', /^line 3: a has crashed$/],
    ['> cluster 2\n> forget a', /^line 2: a node that lost its state cannot rejoin in lock: use crash$/],
    ['> cluster 2\n> deliver a -> b', /^line 2: no packet from a to b is in flight$/],
    ['> cluster 2\n> repeat a -> b locked', /^line 2: no locked from a to b was delivered$/],
    ['> cluster 2\n> send x -> a {tag: hello}', /^line 2: \{tag: hello\} is not a valid message$/],
    ['> cluster 2\n> send x -> a {tag: [}', /^line 2: \{tag: \[\} is not a valid message$/],
    ['> cluster 2 joined=c', /^line 1: joined: there is no node "c"$/],
    ['> cluster 2 group.g=a group.h=a', /^line 1: a is in the groups g and h: choose one$/],
    ['> cluster 2 libraries=a', /^line 1: a library cannot be called "a"/],
    ['> cluster 2 libraries=x', /^line 1: lock has no libraries/],
    ['> cluster 2\n> partition c', /^line 2: there is no node "c"$/],
    ['> cluster 2\n> wait 20000 1', /^line 2: found 20000 rounds; the limit is 10000$/],
    ['> cluster 2\n> dance', /^line 2: unknown command: dance; the commands are cluster N/],
  ])('is refused in one sentence: %j', async (text, words) => {
    await expect(lock.scenario(text)).rejects.toThrow(words);
  });
});
