/** Whose time a sample of a CPU profile is. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import type { Profiler } from 'node:inspector';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { unbundled } from '../../bench/profile/bundle.js';
import { type Profile, sharesOf } from '../../bench/profile/shares.js';

/** A millisecond in each stack, outermost call first: a file of the checkout, or a name of the runtime. */
const profileOf = (...stacks: readonly (readonly string[])[]): Profile => {
  const nodes: Profiler.ProfileNode[] = [];
  const call = (name: string, caller?: Profiler.ProfileNode): Profiler.ProfileNode => {
    const isFile = name.includes('/');
    // A file that moves takes its time to another part.
    if (isFile) expect(existsSync(new URL(`../../${name}.ts`, import.meta.url)), name).toBe(true);
    const [functionName, url] = isFile ? ['f', `file:///ironkeel/dist/${name}.js`] : [name, ''];
    const id = nodes.length + 1;
    const node = { id, children: [], callFrame: { functionName, url, scriptId: '', lineNumber: 0, columnNumber: 0 } };
    nodes.push(node);
    caller?.children?.push(id);
    return node;
  };
  const root = call('(root)');
  const samples = stacks.map((stack) => stack.reduce((caller, name) => call(name, caller), root).id);
  return { nodes, samples, timeDeltas: samples.map(() => 1000) };
};

const [loop, judge, host] = ['src/host/main-loop', 'src/refinement/host/host-judge', 'systems/ironrsm/host/host'];
const codec = 'src/network/codec/message-codec';

const partsOf = (profiles: readonly Profile[], fromMs = 0) => Object.fromEntries(sharesOf(profiles, fromMs).byPart);

describe('the time of a sample', () => {
  it.each([
    ['host code', [loop, host, codec]],
    ['host code', [loop, 'systems/lock/host']],
    ['host code', [loop, 'src/replication/host/sessions']],
    ['protocol', [loop, 'systems/lock/protocol']],
    ['protocol', [loop, judge, codec]],
    ['comparison', [loop, judge, 'src/refinement/host/component-comparison', 'src/refinement/values/equality']],
    ['records', [loop, 'src/node/storage/durable-node', 'src/host/journal/writer', 'hash']],
    ['network', ['src/node/storage/group-commit', loop, 'src/network/sender']],
    ['gateway', [loop, 'src/redis/connection', codec]],
    ['collector', [loop, host, '(garbage collector)']],
    ['rest', [loop]],
    ['clients', ['src/network/sender']],
  ])('is attributed to %s by the innermost recognized call', (part, stack) => {
    expect(partsOf([profileOf(stack)])).toEqual({ [part]: 1 });
  });

  it('is host code in every file of a host layer', () => {
    const files = ['src', 'systems']
      .flatMap((root) => readdirSync(root, { recursive: true }).map((name) => `${root}/${name}`.replaceAll('\\', '/')))
      .filter((file) => /\/host(\/.*)?\.ts$/.test(file) && !/^src\/host\/|\/refinement\//.test(file));
    expect(partsOf([profileOf(...files.map((file) => [loop, file.slice(0, -3)]))])).toEqual({ 'host code': 1 });
  });

  it('is that of the original module for a call in the bundle', () => {
    const dist = mkdtempSync(join(tmpdir(), 'ironkeel-profile-'));
    onTestFinished(() => rmSync(dist, { recursive: true }));
    mkdirSync(join(dist, 'bundle'));
    const url = join(dist, 'bundle', 'chunks.js');
    const sections = [loop, host].map((file, line) => ({
      offset: { line, column: 0 },
      map: { version: 3, sources: [`../${file}.js`], names: [], mappings: 'AAAA' },
    }));
    writeFileSync(`${url}.map`, JSON.stringify({ version: 3, sections }));
    const profile = profileOf(['first', 'second']);
    for (const [lineNumber, node] of profile.nodes.slice(1).entries())
      Object.assign(node.callFrame, { url, lineNumber });
    expect(partsOf([unbundled(profile)])).toEqual({ 'host code': 1 });
  });

  it('is attributed to clients if a process only loaded the main loop', () => {
    const client = profileOf([loop], ['src/network/sender']);
    // What a module does as it is loaded has no name.
    for (const { callFrame } of client.nodes) if (callFrame.url.includes(loop)) callFrame.functionName = '';
    expect(partsOf([client])).toEqual({ clients: 1 });
  });

  it('does not count while a process waits, or warms up', () => {
    const node = profileOf([loop, judge], [loop, host], ['(idle)'], [loop, 'src/host/journal/writer', 'fdatasync']);
    expect(partsOf([node, profileOf([codec], [codec])], 1.5)).toEqual({ 'host code': 0.5, clients: 0.5 });
    expect(partsOf([node], 5)).toEqual({});
  });
});
