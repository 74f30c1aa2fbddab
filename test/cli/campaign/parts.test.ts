/** The parts of a distributed campaign that need no server. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { moduleDigest } from '../../../src/tools/campaign/digests.js';
import { type Campaign, itemsOf } from '../../../src/tools/campaign/records.js';
import { OrderedResults } from '../../../src/tools/campaign/results.js';
import { serverSettingsOf } from '../../../src/tools/campaign/server-settings.js';

describe('results', () => {
  const campaign = { items: 7, batch: 2 } as Campaign;
  const collect = (jobs: readonly number[], violations: readonly number[] = []) => {
    const passed: number[] = [];
    const results = new OrderedResults(campaign, ({ item }) => passed.push(item));
    for (const job of jobs) {
      const items = itemsOf(campaign, job).map((item) => ({ item, lastItem: violations.find((one) => one === item) }));
      results.add({ job, worker: 'w', deliveries: 1, items });
    }
    return { results, passed };
  };

  it('count once and in order', () => {
    const { results, passed } = collect([3, 1, 1, 0, 0, 2]);
    expect([passed, results.received, results.isComplete]).toEqual([[0, 1, 2, 3, 4, 5, 6], 7, true]);
  });

  it('end at the lowest violation, even if a higher one arrives first', () => {
    expect(collect([2, 0], [2, 4]).results.isComplete).toBe(false);
    const { results, passed } = collect([2, 0, 1], [2, 4]);
    expect([passed, results.isComplete]).toEqual([[0, 1, 2], true]);
  });

  it('of an unfinished campaign include a violation behind a gap', () => {
    const { results, passed } = collect([0, 2], [4]);
    expect(results.missingJobs()).toEqual([1, 3]);
    results.flush();
    expect(passed).toEqual([0, 1, 4]);
  });
});

describe("a module's digest", () => {
  const files = {
    'src/system.ts': "import 'dependency';\nimport './host.js';\nnew URL('Spec.tla', import.meta.url);\n",
    'src/host.ts': "await import('../shared/codec.js');\nimport './system.js';\n",
    'src/plants.ts': [
      "// The system's data.",
      "read('limits.txt'); read(join(here, 'data', 'table.csv')); require('./legacy'); load('../deploy/cluster.yaml');",
      `await import(\`./rules/\${name}.js\`);`,
    ].join('\n'),
    'src/limits.txt': '',
    'src/data/table.csv': '',
    'src/legacy.js': '',
    'src/rules/strict.ts': '',
    'deploy/cluster.yaml': 'system: ./Lock.tla # the spec\nkey: ./node.key\nresources: { cart: ./my cart.ts#kind }\n',
    'deploy/Lock.tla': '',
    'deploy/my cart.ts': '',
    'src/Spec.tla': '',
    'src/Extended.tla': '',
    'shared/codec.ts': '',
    'node_modules/dependency/package.json': '{ "version": "1" }',
  };
  const digestWith = (changes: Readonly<Record<string, string>>, entry = 'src/system.ts'): string | undefined => {
    const directory = mkdtempSync(join(tmpdir(), 'ironkeel-digest-'));
    for (const [path, text] of Object.entries({ ...files, ...changes })) {
      mkdirSync(dirname(join(directory, path)), { recursive: true });
      writeFileSync(join(directory, path), text);
    }
    const digest = moduleDigest(join(directory, entry));
    rmSync(directory, { recursive: true });
    return digest;
  };

  it('ignores its directory, line endings and unrelated files', () => {
    const changes = {
      'src/system.test.ts': 'x',
      'deploy/node.key': 'x',
      'src/host.ts': files['src/host.ts'].replaceAll('\n', '\r\n'),
    };
    expect(digestWith(changes)).toBe(digestWith({}));
  });

  it.each(Object.keys(files))('changes with %s', (path) => {
    expect(digestWith({ [path]: '{ "version": "2" }' })).not.toBe(digestWith({}));
  });

  it('of a spec changes with the configuration beside it', () => {
    expect(digestWith({ 'deploy/cluster.yaml': '' }, 'deploy/Lock.tla')).not.toBe(digestWith({}, 'deploy/Lock.tla'));
  });

  it('changes with the export', () => {
    expect(digestWith({}, 'src/system.ts#other')).not.toBe(digestWith({}));
  });
});

describe('the server flags', () => {
  it('take several servers, a token in the URL, and empty variables', () => {
    expect(serverSettingsOf({ server: 'tls://t0k@a, [::1]:5', creds: '' }, { NATS_USER: '' })).toMatchObject({
      hosts: ['a:4222', '[::1]:5'],
      requiresTls: true,
      token: 't0k',
      user: undefined,
      creds: undefined,
    });
  });

  it.each([
    [{}, 'A campaign needs a NATS server'],
    [{ server: 'http://ci:se/cret@a' }, 'or tls://HOST:PORT, not "a".'],
    [{ server: 'a:99999' }, 'not "a:99999"'],
    [{ server: 'a', tlsCert: 'x' }, '--tls-cert and --tls-key go together'],
  ])('refuse %o', (flags, sentence) => {
    expect(() => serverSettingsOf(flags, {})).toThrow(sentence);
  });
});
