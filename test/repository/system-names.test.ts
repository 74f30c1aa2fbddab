/** The import rules keep src/ from importing a system. This test keeps it from choosing by a system's name. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { systemNames } from '../../src/cluster/registry/systems.js';

const src = fileURLToPath(new URL('../../src/', import.meta.url));

/** The registry and the demo. */
const mayNameSystems =
  /^cluster\/registry\/(systems|explorations|source-parts)\.ts$|^cli\/(demo\/|commands\/demo\.ts$)/;

/** The linearizability checker has a model that is called `lock`, and etcd has such a method. */
const isModelName = (file: string, name: string): boolean =>
  name === 'lock' && (file.startsWith('checks/linearizability/') || file === 'etcd/server/services.ts');

/** Datagrams of every replication engine carry IronRSM's name, because released clients send it. */
const isWireName = (file: string, name: string): boolean =>
  name === 'ironrsm' && file === 'replication/shared/messages.ts';

/** The system names that `source` has as a whole string, or as the key of a table. */
const namesIn = (source: string): readonly string[] => {
  const code = source.replace(/^\s*(\/\/|\/?\*).*$/gm, '');
  const isString = (name: string): boolean => new RegExp(`(['"\`])${name}\\1`).test(code);
  // `lock` is also an ordinary field name.
  const isKey = (name: string): boolean => name !== 'lock' && new RegExp(`(^|[{,])\\s*${name}:`, 'm').test(code);
  return systemNames().filter((name) => isString(name) || isKey(name));
};

describe('src/', () => {
  it('has the name of a system only in the registry and the demo', () => {
    const files = readdirSync(src, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.ts'));
    expect(files).toContain('cli/commands/client.ts');
    const found = files
      .filter((file) => !mayNameSystems.test(file))
      .flatMap((file) =>
        namesIn(readFileSync(src + file, 'utf8'))
          .filter((name) => !isModelName(file, name) && !isWireName(file, name))
          .map((name) => `${file}: ${name}`),
      );
    expect(found).toEqual([]);
  });

  it.each([
    ["if (system.name === 'ironkv') return kvStatus();", ['ironkv']],
    ['const askers = { ironrsm: askRsm, ironkv: askKv };', ['ironrsm', 'ironkv']],
    ["// 'ironkv' is an example.\nconst help = 'as in ironrsm';", []],
  ])('is searched so that %j gives %j', (source, names) => {
    expect(namesIn(source)).toEqual(names);
  });
});
