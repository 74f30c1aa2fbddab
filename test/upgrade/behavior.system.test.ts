/**
 * A built-in protocol does not change without a new version: a node could not replay the WAL of the build before it.
 * `behavior/` has one recording for each version of each protocol. A recording is never written again.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { loadSystem, systemNames } from '../../src/cluster/registry/systems.js';
import { defineSystem, O } from '../../src/index.js';
import { currentVersion } from '../../src/refinement/versions.js';
import { type AnySystem, differenceFrom, type Recording, record, unrecorded } from './behavior.js';
import { v1 } from './tally/v1.js';
import { v2, v2Eager, v2WithoutRules } from './tally/v2.js';

const fileOf = (name: string, version: number): string =>
  fileURLToPath(new URL(`./behavior/${name}.${version}.json.br`, import.meta.url));

const recordingOf = (name: string, version: number): Recording =>
  JSON.parse(brotliDecompressSync(readFileSync(fileOf(name, version))).toString()) as Recording;

const advice =
  'The protocol has changed. Raise versions.current, and declare how the earlier version is replayed (docs/write-a-protocol.md)';

/** Engines share the versions of the replication library. No build had these engines at an earlier one. */
const firstVersions: Readonly<Record<string, number>> = { raft: 2, wormpaxos: 2 };

/** Groups went from version 1 to the version of the host that they replicate. */
const skippedVersions: Readonly<Record<string, number>> = { 'ironkv-replicated': 2 };

describe.each(systemNames())('the protocol of %s', (name) => {
  it('does what each of its versions did', async () => {
    const system = (await loadSystem(name)) as AnySystem;
    const current = currentVersion(await system.definition());
    if (!existsSync(fileOf(name, current)) && process.env.RECORD_BEHAVIOR === '1')
      writeFileSync(fileOf(name, current), brotliCompressSync(JSON.stringify(await record(system, 16))));
    for (let version = firstVersions[name] ?? 1; version <= current; version++) {
      if (version === skippedVersions[name]) continue;
      const missing = `Run this test with RECORD_BEHAVIOR=1 to record version ${version}`;
      expect(existsSync(fileOf(name, version)), missing).toBe(true);
      const recording = recordingOf(name, version);
      expect(unrecorded(recording), 'actions that were never recorded').toEqual([]);
      expect(await differenceFrom(system, recording), `version ${version}: ${advice}`).toBeUndefined();
    }
  });
});

describe('a changed protocol', () => {
  const erased = (system: unknown): AnySystem => system as AnySystem;

  it('passes with the earlier rules, or if it still does the same, and fails otherwise', async () => {
    const simulation = v2.parts.simulation as never;
    const recording = await record(erased(defineSystem({ ...v1.parts, simulation })), 1);
    for (const system of [v1, v2, v2Eager]) expect(await differenceFrom(erased(system), recording)).toBeUndefined();
    expect(await differenceFrom(erased(v2WithoutRules), recording)).toMatch(/\(add\) sends other packets/);
  });

  it.each<[string, RegExp]>([
    ['guard', /is no longer enabled/],
    ['state', /leads to another state/],
    ['actions', /its actions were/],
  ])('fails if it has another %s under the same version', async (change, message) => {
    const { parts } = (await loadSystem('primary-backup')) as AnySystem;
    const { protocol } = parts;
    const step: typeof protocol.step = (state, taken) => {
      const next = protocol.step(state, taken);
      if (taken.tag !== 'commit' || O.isNone(next) || change === 'actions') return next;
      return change === 'guard'
        ? O.none
        : O.some({ ...next.value, state: { ...(next.value.state as object), more: 1 } });
    };
    const names = change === 'actions' ? [...protocol.names, 'more'] : protocol.names;
    const changed = erased(defineSystem({ ...parts, protocol: { ...protocol, step, names } } as never));
    expect(await differenceFrom(changed, recordingOf('primary-backup', 1))).toMatch(message);
  });
});
