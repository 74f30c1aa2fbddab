/** The library reads the files of earlier releases, and finds in them what the release itself found. */
import { readFileSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { type AnySystem, digestOfSteps, type SentMessage } from '../../bench/fixtures/expected.js';
import { findJournals } from '../../src/checks/audit/index.js';
import { readHistory } from '../../src/checks/linearizability/index.js';
import { readRegressions } from '../../src/checks/suite/regressions.js';
import { loadCluster } from '../../src/cluster/registry/cluster-config.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { decoderFor } from '../../src/define/earlier-files.js';
import { codecOf, E, exportLines, inspectFile, readKeyFile, toPlain } from '../../src/index.js';
import type { Codec } from '../../src/network/codec/codec.js';
import { clusterIdOf, readFrame } from '../../src/network/frame.js';
import { bootstrapCodec } from '../../src/node/bootstrap/messages.js';
import { readIncarnation } from '../../src/operations/real-node/incarnation-file.js';
import { readNodeTrace } from '../../src/refinement/host/node-trace.js';
import { choicesOf } from '../../src/spec/constants.js';
import { readSeeds } from '../../src/tools/campaign/plants/seeds.js';
import { expectedOf, firstRelease, jsonIn, must, rowsOf, unpackedFixtures } from './fixtures.js';

const pathOf = unpackedFixtures();

type Line = Readonly<Record<string, unknown>>;

const exported = async (path: string): Promise<readonly Line[]> =>
  Array.from(exportLines(must(await inspectFile(path, systemNamed))), (line) => JSON.parse(line) as Line);

describe('the export of a file of an earlier release', () => {
  const journals = rowsOf(({ journals }) => journals?.flatMap(({ files }) => files));

  it.each(journals)('has every step of a journal, with its messages: $release, $file', async (row) => {
    const [header, ...records] = await exported(pathOf(row.release, row.file));
    expect(header).toMatchObject({ type: 'header', kind: 'journal', cluster: 'fixture', configuration: 1 });
    const steps = records.filter(({ type }) => type === 'step');
    expect([steps.length, digestOfSteps(steps)]).toEqual([row.steps, row.digest]);
    expect(records.at(-1)).toEqual({ type: 'ended', why: 'the node was stopped' });
  });

  it.each(rowsOf(({ traces }) => traces))('has all of a node trace: $release, $file', async (row) => {
    const path = pathOf(row.release, row.file);
    const [header, ...steps] = await exported(path);
    const { format: _, steps: __, ...written } = jsonIn(path);
    expect(header).toMatchObject({ ...written, kind: 'node trace' });
    expect([steps.length, digestOfSteps(steps)]).toEqual([row.steps, row.digest]);
  });

  it.each(rowsOf(({ counterexamples }) => counterexamples))(
    'has all of a counterexample: $release, $file',
    async (row) => {
      const path = pathOf(row.release, row.file);
      const [header, ...steps] = await exported(path);
      const { format: _, digest: __, schedule, ...written } = jsonIn(path);
      expect(header).toEqual({ ...written, type: 'header', kind: 'counterexample' });
      expect(steps).toMatchObject(schedule ?? []);
    },
  );

  it.each(rowsOf(({ checkpoints }) => checkpoints))('has every state of a checkpoint: $release, $file', async (row) => {
    const path = pathOf(row.release, row.file);
    const [header, ...states] = await exported(path);
    const bytes = readFileSync(path);
    const at = 12 + bytes.readUInt32LE(8);
    const { format: _, ...written } = JSON.parse(bytes.toString('utf8', 12, at)) as Line & { size: number };
    expect(header).toEqual({ ...written, type: 'header', kind: 'checkpoint' });
    const { size } = written;
    const word = (index: number): number => bytes.readUInt32LE(at + 4 * index);
    const inFile = Array.from({ length: size }, (_, id) => ({
      id,
      key: ((BigInt(word(2 * id)) << 32n) | BigInt(word(2 * id + 1))).toString(16).padStart(16, '0'),
      parent: word(2 * size + id) === 0xffff_ffff ? null : word(2 * size + id),
      via: word(3 * size + id) & 0x3fff_ffff,
      withinBounds: word(3 * size + id) < 2 ** 31,
    }));
    expect(states).toMatchObject(inFile);
  });

  it('shows messages as bytes if no system is given', async () => {
    const file = must(await inspectFile(pathOf(firstRelease, 'journals/ironrsm/a.1.000001.journal')));
    const text = [...exportLines(file)].join('');
    expect(text).toContain('"#bytes"');
    expect(text).not.toContain('"message"');
  });

  it('ends with the place of the damage in a journal that was altered', async () => {
    const bytes = readFileSync(pathOf(firstRelease, 'journals/lock/a.1.000001.journal'));
    const middle = bytes.length >> 1;
    bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle);
    const path = pathOf(firstRelease, 'altered.journal');
    writeFileSync(path, bytes);
    const records = await exported(path);
    expect(records.at(-1)).toMatchObject({ type: 'damaged', file: path });
    expect(records.at(-1)?.offset).toBeLessThanOrEqual(middle);
  });
});

describe('a file of a protocol that has changed since', () => {
  it.each(['ironrsm', 'ironkv'])('is not judged by the library either: %s', async (name) => {
    const system = await systemNamed(name);
    const refusal = /format version 1, and the protocol of \w+ has changed since.*ironkeel inspect/;
    const trace = must(readNodeTrace(jsonIn(pathOf(firstRelease, `traces/${name}/a.trace.json`))));
    expect(await system.replay(trace)).toEqual(E.left(expect.stringMatching(refusal)));
    const journals = must(findJournals([pathOf(firstRelease, `journals/${name}`)]));
    const opened = (await system.audits(journals.cluster)).open(journals, { every: 1000, follow: false });
    expect(opened).toEqual(E.left([expect.stringMatching(refusal)]));
  });
});

describe('a node trace that cannot be read', () => {
  it.each([
    [
      { version: 9 },
      'it is a node trace of format version 9, but this build reads versions 1 and 3: open it with the release that wrote it',
    ],
    [
      { cluster: { nodes: [], application: null } },
      'it is a damaged node trace: the field "cluster.parameters" is missing',
    ],
    [{ node: 7 }, 'it is a damaged node trace: the field "node" has the invalid value 7'],
  ])('is refused in one short sentence: %j', (change, sentence) => {
    const trace = jsonIn(pathOf(firstRelease, 'traces/lock/a.trace.json'));
    expect(readNodeTrace({ ...trace, ...change })).toEqual(E.left(sentence));
  });
});

describe('the other files of an earlier release', () => {
  it.each(rowsOf(({ histories }) => histories))('a history: $release, $file', ({ release, file, content }) => {
    expect(must(readHistory(readFileSync(pathOf(release, file))))).toMatchObject(content as object);
  });

  it.each(rowsOf(({ regressions }) => regressions && [regressions]))('regressions: $release', (row) => {
    // These runs were saved at protocol version 1, so they must not switch.
    const runs = row.runs.map((run) => ({
      seed: run.seed,
      steps: run.steps,
      faults: run.faults,
      nodes: run.nodes,
      holdVersion: 1,
    }));
    expect(readRegressions(pathOf(row.release, row.file), row.system).runs).toMatchObject(runs);
  });

  it.each(rowsOf(({ savedRuns }) => savedRuns))('saved runs: $release, $system', (row) => {
    expect(readRegressions(pathOf(row.release, row.file), row.system).runs).toHaveLength(row.outcomes.length);
  });

  it.each(rowsOf(({ plantSeeds: file }) => (file === undefined ? [] : [{ file }])))('plant seeds: $release', (row) => {
    const path = pathOf(row.release, row.file);
    const read = Array.from(readSeeds(path), ([id, { scope, ...seed }]) => [id, { ...seed, ...scope }]);
    const stored = Object.entries(jsonIn(path).plants).map(([id, { seed, steps, tier, digest }]) => [
      id,
      { seed, steps, tier, digest },
    ]);
    expect(read).toEqual(stored);
  });

  it.each(rowsOf(({ keyFiles }) => keyFiles))('a key file: $release, $file', ({ release, file, publicKey }) => {
    expect(must(readKeyFile(pathOf(release, file))).publicKey.toString('base64')).toBe(publicKey);
  });

  it.each(rowsOf(({ lifeFiles }) => lifeFiles))('a .life file: $release, $file', ({ release, file, content }) => {
    expect(readIncarnation(pathOf(release, file))).toEqual(content);
  });

  const configurations = rowsOf(({ configurations }) => configurations?.map((file) => ({ file })));

  it.each(configurations)('a cluster configuration: $release, $file', async ({ release, file }) => {
    const { config, system } = await loadCluster(pathOf(release, file));
    const users = Object.fromEntries(
      [...(config.users ?? [])].map(([name, { passwords }]) => [name, passwords.join()]),
    );
    // Loading turns a choice into its index, and a system with groups into its replicated form.
    const table = (system as AnySystem).parts.parameters;
    const parameters = Object.fromEntries(
      Object.entries(config.parameters).map(([name, value]) => [
        name,
        (table[name] && choicesOf(table[name])?.[value]) ?? value,
      ]),
    );
    const written = parse(readFileSync(pathOf(release, file), 'utf8'));
    if (written.nodes[0].group !== undefined) written.system += '-replicated';
    expect({ ...config, users, parameters }).toMatchObject(written);
  });
});

describe('the messages of an earlier release', () => {
  const codecFor = async (name: string): Promise<Codec<unknown>> =>
    (name === 'birth'
      ? bootstrapCodec
      : codecOf(((await systemNamed(name)) as AnySystem).parts.schema)) as Codec<unknown>;
  const sentBy = (release: string): readonly SentMessage[] =>
    jsonIn(pathOf(release, expectedOf[release]?.datagrams as string));
  const releases = Object.keys(expectedOf).filter((release) => expectedOf[release]?.datagrams !== undefined);

  it.each(releases.filter((release) => release !== firstRelease))(
    'mean the same, byte for byte: %s',
    async (release) => {
      const codecs: Record<string, Codec<unknown>> = {};
      expect(sentBy(release).length).toBeGreaterThan(30);
      for (const { system, datagram, message } of sentBy(release)) {
        const frame = must(readFrame(Buffer.from(datagram, 'base64'), clusterIdOf(system), 1));
        const [bytes = new Uint8Array()] = frame.tag === 'bundle' ? frame.messages : [];
        codecs[system] ??= await codecFor(system);
        const codec = codecs[system];
        const read = must(codec.decode(new Uint8Array(bytes)));
        expect(toPlain(read)).toEqual(message);
        expect(Buffer.from(codec.encode(read)).equals(bytes)).toBe(true);
      }
    },
  );

  it('of wire version 2 are decoded for listings', async () => {
    // A frame of that version has 12 bytes of header, and 4 of length before each message.
    const messageAt = 16;
    expect(sentBy(firstRelease).length).toBeGreaterThan(30);
    for (const { system, datagram, message } of sentBy(firstRelease)) {
      const decode = await decoderFor(await systemNamed(system), 1);
      const bytes = new Uint8Array(Buffer.from(datagram, 'base64').subarray(messageAt));
      expect(toPlain(must(decode?.(bytes) ?? E.left('no decoder')))).toEqual(message);
    }
  });
});
