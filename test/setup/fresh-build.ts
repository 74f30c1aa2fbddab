/** Vitest's global setup: builds the package if the source has changed since the last build. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { TestProject } from 'vitest/node';

const script = fileURLToPath(new URL('../../scripts/build.mjs', import.meta.url));

const buildIfStale = (): void => {
  const { status } = spawnSync(process.execPath, [script, '--if-stale'], { stdio: 'inherit' });
  if (status !== 0) throw new Error('The build failed, so no test ran. Fix the compiler errors above.');
};

export const setup = (project: TestProject): void => {
  buildIfStale();
  project.onTestsRerun(buildIfStale);
};
