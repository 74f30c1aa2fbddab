/** Every format has a fixture of the version that this build writes, so the next build is tested against it. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { AnySystem, SentMessage } from '../../bench/fixtures/expected.js';
import { counterexampleVersion } from '../../src/checks/counterexamples/counterexample.js';
import { checkpointVersion } from '../../src/checks/explorer/checkpoint.js';
import { saveRegression } from '../../src/checks/suite/regressions.js';
import { systemNamed, systemNames } from '../../src/cluster/registry/systems.js';
import { systemDisk } from '../../src/host/disk.js';
import type { Identity } from '../../src/node/storage/identity.js';
import { readOutline } from '../../src/node/storage/state-file.js';
import { applications } from '../../systems/ironrsm/index.js';
import { jsonIn, unpackedFixtures } from './fixtures.js';

const pathOf = unpackedFixtures();

const headIn = (path: string): { readonly version?: number; readonly protocolVersion?: number } =>
  readOutline(systemDisk, path).right.head;

/** The formats that a file is an example of, each as `NAME VERSION`, taken from the file itself. */
const formatsOf = (path: string): readonly string[] => {
  const name = basename(path);
  if (name.endsWith('.journal')) return [`journal ${readFileSync(path).readUInt16BE(6)}`];
  if (name.endsWith('.snapshot')) return [`snapshot ${headIn(path).version}`];
  if (name.endsWith('.checkpoint')) return [`checkpoint ${/"version":(\d+)/.exec(readFileSync(path, 'latin1'))?.[1]}`];
  if (name === 'high-water') return [`progress-marks ${Number(readFileSync(path, 'latin1').slice(6, 8))}`];
  if (name === 'plant-seeds.json') return [`plant-seeds ${jsonIn(path).version}`];
  if (name.endsWith('.key')) return ['key file'];
  if (name.endsWith('.life')) return ['.life file'];
  if (name.endsWith('.yaml')) return ['cluster configuration'];
  if (name.endsWith('.txt')) return ['scenario'];
  if (/^state\.\d/.test(name)) {
    const identity = jsonIn<Identity>(join(path, '..', 'node.json'));
    const system = identity.terms.some((term) => term.name.startsWith('spec:')) ? 'deployed-spec' : identity.system;
    const { version = 1, protocolVersion = 1 } = headIn(path);
    const isEtcd = identity.terms.some(({ name, value }) => name === 'application' && value.startsWith('etcd'));
    const ofEtcd = isEtcd
      ? ['outages', 'deletions', 'charges', 'restore'].map((part) => `etcd-v3-${part} ${protocolVersion}`)
      : [];
    const encoding = /^\{"encoding":(\d+)/.exec(readFileSync(path, 'latin1'))?.[1] ?? 1;
    return [`state-file ${encoding}`, `${system}-state ${version}`, `${system} protocol ${protocolVersion}`, ...ofEtcd];
  }
  if (name === 'node.json') {
    const { version, terms } = jsonIn<Identity>(path);
    const application = terms.find((term) => term.name === 'application')?.value.replace(' ', '-application ');
    return [`folder ${version}`, ...(application === undefined ? [] : [application])];
  }
  if (name === 'datagrams.json')
    return jsonIn<readonly SentMessage[]>(path).map(({ datagram }) => `wire ${Buffer.from(datagram, 'base64')[2]}`);
  const { format, version } = name.endsWith('.json') ? jsonIn(path) : {};
  return typeof format === 'string' ? [`${format.replace('ironkeel-', '')} ${version}`] : [];
};

const formatsInFixtures = (): ReadonlySet<string> => {
  const root = pathOf('', '');
  const paths = (readdirSync(root, { recursive: true }) as string[]).map((name) => join(root, name));
  return new Set(paths.filter((path) => statSync(path).isFile()).flatMap(formatsOf));
};

/** The formats whose descriptions `formats.system.test.ts` keeps up to date, with the version on their first line. */
const describedFormats = (): readonly string[] => {
  const directory = new URL('./formats/', import.meta.url);
  return readdirSync(directory).map((file) => {
    const version = /^version (\d+)/.exec(readFileSync(new URL(file, directory), 'utf8'))?.[1];
    return `${basename(file, '.txt')} ${version}`;
  });
};

const writtenByThisBuild = async (): Promise<readonly string[]> => {
  const regressions = pathOf('', 'regressions.new');
  saveRegression({ path: regressions, system: 'lock', runs: [] }, { seed: 1, steps: 1, faults: [], nodes: null });
  const systems = (await Promise.all(systemNames().map(systemNamed))) as AnySystem[];
  return [
    // A campaign is not a file: its records are on a NATS server. No file records the version of the other two kinds.
    ...describedFormats().filter((format) => !/^(campaign|service|unnumbered-\S+) /.test(format)),
    ...systems.flatMap(({ name, parts }) => [
      `${name}-state ${parts.stateVersion ?? 1}`,
      `${name} protocol ${parts.versions?.current ?? 1}`,
    ]),
    ...Object.values(applications).map(({ name, version }) => `${name}-application ${version ?? 1}`),
    `counterexample ${counterexampleVersion}`,
    `regressions ${jsonIn(regressions).version}`,
    'key file',
    '.life file',
    'cluster configuration',
    'scenario',
  ];
};

const withoutFixture = (formats: readonly string[]): readonly string[] => {
  const present = formatsInFixtures();
  return formats.filter((format) => !present.has(format));
};

describe('the fixtures', () => {
  it('cover the current version of every format', async () => {
    const advice = 'Commit the change, then add a fixture with `npm run fixtures` (CONTRIBUTING.md)';
    expect(withoutFixture(await writtenByThisBuild()), advice).toEqual([]);
  });

  it('keep the versions that the first release wrote', () => {
    expect(withoutFixture(['journal 1', 'trace 1', 'checkpoint 1', 'counterexample 2', 'wire 2'])).toEqual([]);
  });

  it('do not cover a version that was just raised, or a new system', () => {
    const raised = [`checkpoint ${checkpointVersion + 1}`, 'queue-state 1'];
    expect(withoutFixture(raised)).toEqual(raised);
  });
});
