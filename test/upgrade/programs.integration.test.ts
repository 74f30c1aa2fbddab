/** Users' programs of earlier releases run unchanged, on the data directories that they left after a kill. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { unpack } from '../../bench/fixtures/expected.js';
import { releases } from '../../bench/upgrade/earlier-build.js';
import { commandsOf, programsOf, type Reply, repliesFile } from '../../bench/upgrade/user-program.js';
import { campaignOnly, sized } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';
import { beforeEffects } from '../service/releases.js';
import { jsonIn } from './fixtures.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const programs = Object.keys(releases).flatMap((release) => programsOf(release).map((one) => ({ ...one, release })));

/** CI runs the other programs, which include one of every release, and all of the latest two. */
const leftToCampaigns = [
  'application',
  'handler-sorts-its-input',
  'raft-catches-errors',
  'service-as-application',
  'service-on-handlers',
  'service-on-raft',
  'field-types-on-raft',
  'kept-requests',
  'application-logs-an-id',
  'ignored-write-on-raft',
  'confirmed-on-raft',
  'recorded-on-wormpaxos',
];

/** This program needs an upgrade step of the changelog. */
const catching = programs.find(({ name }) => name === 'service-catches-a-write');

/** This program expects a request with a random result to fail, which it does only while every replica runs it. */
const flagsOf = (name: string): readonly string[] => (name === 'failing-request' ? beforeEffects : []);

const rows = programs
  .filter((one) => one !== catching)
  .flatMap((one) => (leftToCampaigns.includes(one.name) ? campaignOnly(one) : [one]));

it.each(rows)('$name replies as under $release, also after another kill', async ({ name, source, release }) => {
  unpack(source, bench.folder);
  const commands = commandsOf(bench.folder);
  const restarts = jsonIn<readonly (readonly Reply[])[]>(join(source, repliesFile));
  // CI repeats the kill only for the last release.
  const isRecent = Object.keys(releases).at(-1) === release;
  for (const expected of restarts.slice(0, sized(isRecent ? 2 : 1, Infinity))) {
    const nodes = commands.nodes.map((args) => bench.start(...args, ...flagsOf(name)));
    await Promise.all(nodes.map((node) => node.printed('"event":"ready"')));
    const replies: Reply[] = [];
    for (const args of commands.requests) replies.push(await bench.run(...args));
    for (const { child } of nodes) child.kill('SIGKILL');
    for (const { ended } of nodes) expect((await ended).stderr).not.toContain('"event":"violation"');
    expect(replies).toMatchObject(expected);
  }
});

it('a service that catches a write to its state fails its requests, and has its data once the write is gone', async () => {
  unpack(catching.source, bench.folder);
  const { nodes, requests } = commandsOf(bench.folder);
  const repliesOfOneStart = async () => {
    const node = bench.start(...nodes[0]);
    await node.printed('"event":"ready"');
    const replies = [await bench.run(...requests[0]), await bench.run(...requests[1])];
    node.child.kill('SIGTERM');
    await node.ended;
    return replies;
  };
  const refusal = { code: 2, stderr: expect.stringContaining('changed its state or an argument in place') };
  expect(await repliesOfOneStart()).toMatchObject([refusal, refusal]);
  bench.file('program.mjs', readFileSync(join(bench.folder, 'program.mjs'), 'utf8').replace('state.sum += 100;', ''));
  expect(await repliesOfOneStart()).toMatchObject(jsonIn(join(catching.source, repliesFile))[0]);
});
