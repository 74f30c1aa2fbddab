/** The committed table of the campaign files: how long each takes, and the release on which it last passed. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';

const header = 'file\tseconds\tpassed on\tlast run';
const none = '-';
const rowPattern = /^([^\t]+)\t(\d+|-)\t([^\t]+)\t(passed|failed|skipped|cut off|-)$/;

const readRows = (path) => {
  const [first, ...lines] = existsSync(path) ? readFileSync(path, 'utf8').trimEnd().split(/\r?\n/) : [header];
  const fail = (line) => {
    throw new Error(`${path}:${line}: expected the columns ${header.replaceAll('\t', ', ')}. Restore it from git.`);
  };
  if (first !== header) fail(1);
  return new Map(
    lines.map((line, i) => {
      const [, file, seconds, release, outcome] = rowPattern.exec(line) ?? fail(i + 2);
      return [file, { seconds, release, outcome }];
    }),
  );
};

/** One row for each of `files`, in a tab-separated file. `release` is the version that is being tested. */
export class CampaignTable {
  #path;
  #files;
  #rows;
  release;

  constructor(path, files, release) {
    this.#path = path;
    this.#files = files.toSorted();
    this.#rows = readRows(path);
    this.release = release;
  }

  /** A failure cancels an earlier pass on the same release. */
  isOutstanding(file) {
    const { release, outcome } = this.#rowOf(file);
    return release !== this.release || outcome === 'failed';
  }

  /** Outstanding files come first. Those whose last run did not pass follow the others, so that they block nothing. */
  ordered(files) {
    const rankOf = (file) => {
      if (!this.isOutstanding(file)) return 2;
      return ['passed', none].includes(this.#rowOf(file).outcome) ? 0 : 1;
    };
    return files.toSorted().sort((a, b) => rankOf(a) - rankOf(b));
  }

  /** The sum of the known durations of `files`. */
  secondsOf(files) {
    return files.reduce((sum, file) => sum + (Number(this.#rowOf(file).seconds) || 0), 0);
  }

  /** Saves the outcome of a run. Only a pass measures the whole file. */
  record(file, outcome, seconds) {
    // Another run may have added rows meanwhile.
    this.#rows = readRows(this.#path);
    const before = this.#rowOf(file);
    // A run without a verdict must not hide a failure.
    if (outcome === 'passed') this.#rows.set(file, { seconds, release: this.release, outcome });
    else if (before.outcome !== 'failed') this.#rows.set(file, { ...before, outcome });
    this.save();
  }

  save() {
    const lines = this.#files.map((file) => {
      const { seconds, release, outcome } = this.#rowOf(file);
      return [file, seconds, release, outcome].join('\t');
    });
    const draft = `${this.#path}.${process.pid}`;
    writeFileSync(draft, `${[header, ...lines].join('\n')}\n`);
    renameSync(draft, this.#path);
  }

  #rowOf(file) {
    return this.#rows.get(file) ?? { seconds: none, release: none, outcome: none };
  }
}
