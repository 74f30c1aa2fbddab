/** The commands take the files of earlier releases. Where one cannot be judged again, they say what still works. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type Counterexample, writeCounterexample } from '../../src/checks/counterexamples/counterexample.js';
import { isCampaign, sized } from '../campaign-size.js';
import { Bench, lastJson } from '../cli/command-line.js';
import { firstRelease, inCi, jsonIn, rowsOf, unpackedFixtures } from './fixtures.js';

const pathOf = unpackedFixtures();
const first = (file: string): string => pathOf(firstRelease, file);

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const hasChanged = ({ release, system }: { readonly release: string; readonly system: string }): boolean =>
  release === firstRelease && system !== 'lock';

const notJudged =
  /^ironkeel: [^\n]* format version 1, and the protocol of iron(rsm|kv) has changed since[^\n]*ironkeel inspect[^\n]*the release that wrote it[^\n]*\.\n$/;

describe('audit', () => {
  // In CI, stored-files.system.test.ts reads the journals of every release.
  const all = rowsOf(({ journals }) => journals);
  const journals = sized(inCi(all), all);

  it.each(journals.filter((row) => !hasChanged(row)))('judges as the release did: $release, $system', async (row) => {
    const { code, stdout } = await bench.run('audit', pathOf(row.release, row.directory), '--json');
    expect([code, lastJson(stdout)]).toMatchObject([0, row.audit]);
  });

  it.each(journals.filter(hasChanged))('says why it cannot judge: $release, $system', async (row) => {
    const { code, stderr } = await bench.run('audit', pathOf(row.release, row.directory));
    expect([code, stderr]).toEqual([2, expect.stringMatching(notJudged)]);
  });
});

describe('replay of a node trace', () => {
  const traces = rowsOf(({ traces }) => traces);

  it.each(traces.filter((row) => !hasChanged(row)))('finds what the release found: $release, $system', async (row) => {
    const { code, stdout } = await bench.run('replay', pathOf(row.release, row.file), '--json');
    expect([code, lastJson(stdout)]).toMatchObject([1, row.replay]);
    expect(stdout).not.toContain('an earlier release');
  });

  it.each(traces.filter(hasChanged))('says why it cannot judge: $release, $system', async (row) => {
    const { code, stderr } = await bench.run('replay', pathOf(row.release, row.file));
    expect([code, stderr]).toEqual([2, expect.stringMatching(notJudged)]);
  });

  it('warns that the protocol may have changed if an old trace fails in another way', async () => {
    const text = readFileSync(first('traces/lock/a.trace.json'), 'utf8').replace('"action":"grant"', '"action":"give"');
    const { stdout } = await bench.run('replay', bench.file('renamed.json', text));
    expect(stdout).toMatch(/an earlier release wrote this file.*If the protocol of lock has changed/);
  });
});

describe('a counterexample', () => {
  const changed = (file: string, change: Partial<Counterexample>): string => {
    const { digest: _, ...content } = jsonIn<Counterexample & { digest: string }>(first(`counterexamples/${file}`));
    return bench.file(file, writeCounterexample({ ...content, ...change }));
  };

  // A planted bug needs a process of its own, so only some are replayed.
  const replayed = rowsOf(({ counterexamples }) => counterexamples).filter(({ release, file }) =>
    release === firstRelease ? file.includes('L1') : !file.includes('lock-L'),
  );

  const some = inCi(replayed).filter(({ file }) => !/ironkv|vard|wormpaxos|raft/.test(file));

  // One has only a seed. In the other, a leader now checks its quorum later, because its followers answer slowly.
  const differing = ['4e1366ef/counterexamples/ironkv-K4.json', '0.2.0/counterexamples/ironkv-replicated-G2.json'];
  const same = replayed.filter(({ release, file }) => !differing.includes(`${release}/${file}`));

  it.runIf(isCampaign).each(differing)('still shows its violation, in other steps: %s', async (path) => {
    const [release, ...file] = path.split('/');
    const { code, stdout } = await bench.run('replay', pathOf(release, file.join('/')));
    expect([code, stdout]).toEqual([4, expect.stringContaining('found the same violation with different steps')]);
  });

  it.each(sized(some, same))('is replayed by the same steps: $release, $file', async (row) => {
    const { code, stdout } = await bench.run('replay', pathOf(row.release, row.file), '--json');
    expect([code, lastJson(stdout)]).toMatchObject([1, row.replay]);
  });

  it('of a protocol that has changed is exported as it was recorded', async () => {
    const { code, stdout, stderr } = await bench.run(
      'trace',
      'export',
      '--format',
      'itf',
      first('counterexamples/ironrsm-R16.json'),
    );
    expect([code, stderr]).toEqual([
      0,
      expect.stringMatching(/cannot be executed again: step 2 receives.*what the file records/),
    ]);
    const { vars, states } = JSON.parse(stdout) as { vars: string[]; states: Record<string, unknown>[] };
    const { schedule } = jsonIn<Counterexample>(first('counterexamples/ironrsm-R16.json'));
    expect(vars).toEqual(['mbt::actionTaken', 'mbt::nondetPicks', 'received', 'node', 'clock', 'violation']);
    expect(states.slice(1)).toMatchObject(
      (schedule ?? []).map(({ node, receives }) => ({
        node: { value: node },
        received: receives.map(({ source, message }) => ({
          source,
          message: { tag: (message as { tag: string }).tag },
        })),
      })),
    );
    expect(states.at(-1)?.violation).toMatchObject({ value: { code: 'STATE_MISMATCH' } });
  });

  it.each([
    ['ironrsm-R16.json', { plant: null }, /step 2 receives a value that is not a message of this system/],
    ['ironkv-K4.json', { plant: null }, /step \d+ receives a value that is not a message of this system/],
    ['lock-L1.json', { plant: 'L999' }, /an unknown plant, "L999"/],
  ])('that cannot be executed is not replayed, and the error says what still works: %s', async (file, change, why) => {
    const { code, stderr } = await bench.run('replay', changed(file, change));
    expect([code, stderr]).toEqual([2, expect.stringMatching(why)]);
    expect(stderr).toMatch(/cannot be executed again.*ironkeel trace export.*the release that wrote it/);
  });

  it.each(['shiviz', 'html'])('is exported with every received message by --recorded --format %s', async (format) => {
    const path = first('counterexamples/ironkv-K4.json');
    const { code, stdout, stderr } = await bench.run('trace', 'export', '--recorded', '--format', format, path);
    expect([code, stderr]).toEqual([0, '']);
    const { schedule, violation } = jsonIn<Counterexample>(path);
    const tags = (schedule ?? []).flatMap(({ receives }) =>
      receives.map(({ message }) => (message as { tag: string }).tag),
    );
    expect(tags.length).toBeGreaterThan(1);
    for (const text of [...tags, violation.code]) expect(stdout).toContain(text);
  });

  it('that records only a seed is exported without steps, and with exit code 4', async () => {
    const { code, stdout, stderr } = await bench.run(
      'trace',
      'export',
      '--recorded',
      '--format',
      'html',
      first('counterexamples/lock-L3.json'),
    );
    expect([code, stderr]).toEqual([4, expect.stringContaining('records a seed and no steps')]);
    expect(stdout).toContain('NO_PROGRESS');
  });
});

describe('explore --resume', () => {
  const checkpoints = rowsOf(({ checkpoints }) => checkpoints);

  it.each(checkpoints.filter(({ resumed }) => resumed))('ends as in the release: $release, $file', async (row) => {
    const { code, stdout } = await bench.run(
      'explore',
      ...row.model,
      '--resume',
      pathOf(row.release, row.file),
      '--json',
    );
    expect([code, lastJson(stdout)]).toMatchObject([0, row.resumed]);
  });

  it.each(rowsOf(({ tlaCheckpoints }) => tlaCheckpoints))('ends as in the release: $release, $file', async (row) => {
    const at = (file: string): string => pathOf(row.release, file);
    const files = [at(row.module), '--config', at(row.config), '--resume', at(row.file)];
    const { code, stdout } = await bench.run('explore', ...files, '--json');
    expect([code, lastJson(stdout)]).toMatchObject([0, row.resumed]);
  });

  it('says what still works if the model has changed', async () => {
    const { code, stderr } = await bench.run('explore', 'ironkv', '--resume', first('checkpoints/ironkv.checkpoint'));
    expect(code).not.toBe(0);
    expect(stderr).toMatch(/if the model has changed since the checkpoint, `ironkeel inspect` can still list/);
  });
});

describe('lincheck and scenario', () => {
  it.each(rowsOf(({ histories }) => histories))('give the same verdict: $release, $file', async (row) => {
    expect((await bench.run('lincheck', pathOf(row.release, row.file))).code).toBe(row.exitCode);
  });

  it.each(rowsOf(({ scenarios }) => scenarios))('give the same output: $release, $file', async (row) => {
    expect(await bench.run('scenario', row.system, pathOf(row.release, row.file))).toMatchObject({
      code: 0,
      stderr: '',
    });
  });
});

describe('inspect', () => {
  it.each([
    ['journals/ironrsm/a.1.000001.journal', 'journal, format version 1', /send to 127\.0\.0\.1:\d+: \{tag: "1a"/],
    ['traces/ironkv/a.trace.json', 'node trace, format version 1', /receive from 127\.0\.0\.1:\d+: \{tag: "open"/],
    [
      'counterexamples/ironrsm-R16.json',
      'counterexample, format version 2',
      /step 2 of 10\.0\.0\.3:7000 at 0 ms\n {2}receive from/,
    ],
    ['checkpoints/ironkv.checkpoint', 'checkpoint, format version 1', /state {2}id: 1, key: "[0-9a-f]{16}", parent: 0/],
  ])('lists %s', async (file, title, record) => {
    const { code, stdout } = await bench.run('inspect', first(file));
    expect([code, stdout.split('\n')[0]]).toEqual([0, `${first(file)}: ${title}`]);
    expect(stdout).toMatch(record);
  });

  it('lists as many records as --limit says, and exports all of them to a new file', async () => {
    const path = first('checkpoints/lock.checkpoint');
    const listed = await bench.run('inspect', path, '--limit', '2', '--json');
    const { records, header } = lastJson(listed.stdout) as { records: number; header: { size: number } };
    expect([listed.stdout.match(/^state /gm)?.length, records]).toEqual([2, header.size]);
    const out = join(bench.folder, 'out.jsonl');
    expect((await bench.run('inspect', path, '--export', out)).code).toBe(0);
    expect(readFileSync(out, 'utf8').split('\n').length).toBe(records + 2);
    expect((await bench.run('inspect', path, '--export', '-')).stdout).toBe(readFileSync(out, 'utf8'));
    expect(await bench.run('inspect', path, '--export', out)).toMatchObject({
      code: 2,
      stderr: `ironkeel: ${out} already exists: name a new file.\n`,
    });
  });

  it('exits with 1 on a damaged journal, and with 0 on one that a crash cut off', async () => {
    const bytes = readFileSync(first('journals/lock/a.1.000001.journal'));
    const path = join(bench.folder, 'copy.journal');
    writeFileSync(path, bytes.subarray(0, -5));
    expect(await bench.run('inspect', path, '--limit', '1000')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^torn /m),
    });
    writeFileSync(path, Buffer.concat([bytes.subarray(0, -5), Buffer.alloc(5)]));
    expect(await bench.run('inspect', path)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/is damaged at byte \d+/),
    });
  });

  it.each([
    ['a directory', () => bench.folder, /is a directory: name one file/],
    ['a missing file', () => join(bench.folder, 'none'), /cannot be read \(ENOENT\)/],
    [
      'an empty file',
      () => bench.file('empty', ''),
      /is not a journal, a node trace, a counterexample or a checkpoint/,
    ],
    ['other JSON', () => first('regressions.json'), /is not a journal, a node trace/],
    ['truncated JSON', () => bench.file('cut.json', '{"format":'), /is truncated or not JSON/],
    [
      'a truncated checkpoint',
      () => bench.file('cut', 'IKEXPLOR and a few bytes'),
      /is a truncated or damaged checkpoint/,
    ],
    ['a newer journal', () => bench.file('new', 'IKJRNL\x00\x63\x00\x00\x00\x00'), /it has format version 99/],
  ])('refuses %s in one sentence', async (_, path, sentence) => {
    const { code, stderr } = await bench.run('inspect', path());
    expect([code, stderr.split('\n').length, stderr]).toEqual([2, 2, expect.stringMatching(sentence)]);
  });
});
