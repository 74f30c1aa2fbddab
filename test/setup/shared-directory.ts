/** Vitest's global setup: a directory that the workers of one run share, for the packed package. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';

declare module 'vitest' {
  interface ProvidedContext {
    sharedDirectory: string;
  }
}

export const setup = (project: TestProject): (() => void) => {
  const root = mkdtempSync(join(tmpdir(), 'ironkeel-shared-'));
  const renew = (): void => project.provide('sharedDirectory', mkdtempSync(join(root, 'run-')));
  renew();
  project.onTestsRerun(renew);
  return () => rmSync(root, { recursive: true, force: true });
};
