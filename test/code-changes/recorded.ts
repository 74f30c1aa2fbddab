/** Loads a service from a directory of its own, or from a stored build. */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { loadCopy } from '../../src/operations/builds/old-logs/stored-copy.js';
import { serviceCodeOf } from '../../src/operations/builds/service-code.js';
import { applicationApart } from '../../src/replication/applications.js';
import { definitionOf } from '../../src/services/definition.js';

export const scratch = (): string => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'ironkeel-test-')));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
};

export const unpack = (directory: string, files: Record<string, string>): void => {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
};

/** A service whose request `ask` returns the text of `expression`, in which `x` is its argument. */
export const asking = (head: string, expression: string): string => `import { S, service } from 'ironkeel';
${head}
export default service({ name: 'oracle', init: 0, requests: { ask: { args: { x: S.text(20) }, returns: S.text(200),
  apply: (n, { x }) => [n + 1, String(${expression})] } } });`;

const askIn = (definition, x: string): string => definition.requests.get('ask').apply(0, { x })[1];

export const configured = async (files: Record<string, string>, entry = 'service.mjs') => {
  const directory = scratch();
  unpack(directory, { 'package.json': '{}', ...files });
  const loaded = await applicationApart(join(directory, entry), 'judge');
  if (loaded.left) throw new Error(loaded.left);
  const code = serviceCodeOf(loaded.right);
  const { origin, latest, id } = code.configured;
  return { directory, code, origin, id, ask: (x = '') => askIn(latest, x) };
};

/** A copy of `build` in a process whose environment has the changes `env`. */
export const replayed = async (build, surroundings, env = {}) => {
  const stored = JSON.parse(JSON.stringify(build));
  const copy = await loadCopy(stored, {
    surroundings: { ...surroundings, env: { ...surroundings.env, ...env } },
    place: '/stored',
  });
  if (copy.left) throw new Error(copy.left);
  const { exported, enclosure, inputs } = copy.right;
  return { inputs, ask: (x = '') => enclosure.around(() => askIn(definitionOf(exported), x)) };
};
