/**
 * Runs `npm run build` unless dist was built from exactly the current inputs. Every test script calls this first, so
 * tests never see a stale build and a CI run builds only once.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const sourceDirectories = ['src', 'systems'];
const settings = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];
// The build deletes dist first, so a failed or interrupted build leaves no stamp.
const stampFile = 'dist/.inputs-sha256';

const sourcesIn = (directory) =>
  readdirSync(directory, { recursive: true })
    .filter((name) => /\.[cm]?ts$/.test(name))
    .map((name) => join(directory, name));

const hash = createHash('sha256');
for (const path of [...sourceDirectories.flatMap(sourcesIn), ...settings.filter(existsSync)].sort()) {
  hash.update(`${path}\0`).update(readFileSync(path)).update('\0');
}
// Computed before the build: a file that is edited while the compiler runs must cause another build.
const inputs = hash.digest('hex');

if (!existsSync(stampFile) || readFileSync(stampFile, 'utf8') !== inputs) {
  const { status } = spawnSync('npm run build', { shell: true, stdio: 'inherit' });
  if (status === 0) writeFileSync(stampFile, inputs);
  else process.exitCode = status ?? 1;
}
