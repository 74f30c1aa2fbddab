/** Finds the proofs of the systems and examples, and keeps a record of each one's last successful run. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systemNamed, systemNames } from '../../dist/src/cluster/registry/systems.js';
import { proveTla } from '../../dist/src/tla/prove/prove.js';
import { digestsOf } from './digests.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

export const recordsDirectory = join(root, 'test', 'proofs', 'proved');

const examplesWithModules = () =>
  readdirSync(join(root, 'examples'), { recursive: true })
    .filter((name) => name.endsWith('.tla'))
    .map((name) => join(root, 'examples', dirname(name), 'system.ts'))
    .filter(existsSync);

/** Every declared proof once, with a name such as `lock-RingLock` and the file of its record. */
export const declaredProofs = async () => {
  const found = new Map();
  for (const subject of new Set([...systemNames(), ...examplesWithModules()])) {
    for (const proof of (await (await systemNamed(subject)).proofs?.()) ?? []) {
      const owner = basename(dirname(proof.path).replace(/[\\/]proof$/, ''));
      const stem = `${owner}-${basename(proof.path, '.tla')}`;
      const namesakes = [...found.values()].filter((other) => other.stem === stem);
      if (namesakes.some((other) => JSON.stringify(other.proof) === JSON.stringify(proof))) continue;
      const name = namesakes.length === 0 ? stem : `${stem}-${namesakes.length + 1}`;
      found.set(name, { name, stem, proof, file: join(recordsDirectory, `${name}.json`) });
    }
  }
  return [...found.values()];
};

/** The files of records whose proof is no longer declared. */
export const orphanRecords = (declared) =>
  (existsSync(recordsDirectory) ? readdirSync(recordsDirectory) : [])
    .map((name) => join(recordsDirectory, name))
    .filter((path) => !declared.some(({ file }) => file === path));

/** Why the record does not cover the proof as it is now; `undefined` if it does. */
export const whyUnproved = ({ proof, file }, tlaDirectory) => {
  if (!existsSync(file)) return 'it has never been proved';
  const record = JSON.parse(readFileSync(file, 'utf8'));
  const changed = Object.entries(digestsOf(proof, tlaDirectory)).filter(([part, digest]) => record[part] !== digest);
  return changed.length === 0 ? undefined : `its ${changed.map(([part]) => part).join(' and ')} changed`;
};

/** Runs the prover, and writes the record only if the result is `proved`. */
export const proveAndRecord = async ({ proof, file }) => {
  const digests = digestsOf(proof);
  const { path, ...claims } = proof;
  const outcome = await proveTla(path, claims);
  if (outcome.result !== 'proved') return outcome;
  if (JSON.stringify(digestsOf(proof)) !== JSON.stringify(digests))
    throw new Error(`${path} or the prover changed during the proof. Run it again.`);
  const warnings = outcome.warnings.map((warning) => warning.replaceAll(join(dirname(path), '/'), ''));
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, `${JSON.stringify({ ...digests, warnings }, undefined, 2)}\n`);
  return outcome;
};
