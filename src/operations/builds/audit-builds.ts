/** The builds beside a node's audit journal. An audit replays every step, so none of them is ever deleted. */

import { mkdirSync } from 'node:fs';
import { refusalWords } from '../../host/directories.js';
import { buildsBeside } from '../../host/journal/builds-beside.js';
import { osProblem, type Problem } from '../../platform/problem.js';
import { E } from '../../spec/prelude.js';
import type { Build } from './build.js';
import { writeBuild } from './build-files.js';
import { type CodeRecord, readCodeFile, writeCodeFile } from './guard/code-file.js';

/** Adds the build and the record of a starting node. `Left`: one sentence. */
export const keepForAudit = (
  journal: string,
  node: string,
  build: Build,
  record: CodeRecord,
): E.Either<Problem, void> => {
  const directory = buildsBeside(journal, node);
  const made = E.tryCatch(
    () => mkdirSync(directory, { recursive: true, mode: 0o700 }),
    (error) => osProblem(error, `${directory} cannot be created: ${refusalWords(error)}`),
  );
  if (E.isLeft(made)) return made;
  // Journals are passed around, and a recording can hold secrets. An audit reads its own environment instead.
  const written = writeBuild(directory, { ...build, recording: undefined });
  const earlier = readCodeFile(directory);
  if (E.isLeft(written)) return written;
  if (E.isLeft(earlier)) return earlier;
  const standIns = { ...record.deployment?.standIns, ...earlier.right?.deployment?.standIns };
  return writeCodeFile(directory, { ...record, deployment: { recent: [], standIns } });
};
