/** Remembers which test files have had their turn. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';

const readTurns = (path) => {
  try {
    const turns = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : [];
    if (!Array.isArray(turns)) throw new Error('it is not a list');
    return turns;
  } catch (error) {
    throw new Error(`Cannot read ${path}: ${error.message}. Delete it to restart the rotation.`);
  }
};

/** A list of test files in a JSON file. The file that ran most recently is last. */
export class Rotation {
  #path;
  #turns;

  constructor(path) {
    this.#path = path;
    this.#turns = readTurns(path);
  }

  /** Files that never ran come first. `seed` shuffles them, so that fresh checkouts do not all run the same share. */
  ordered(files, seed) {
    const lot = (file) => createHash('sha256').update(`${seed} ${file}`).digest().readUInt32BE();
    return files.toSorted((a, b) => this.#turns.indexOf(a) - this.#turns.indexOf(b) || lot(a) - lot(b));
  }

  /** Moves a file to the end, and saves the list. */
  endTurn(file) {
    this.#turns = [...this.#turns.filter((other) => other !== file), file];
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(`${this.#path}.new`, JSON.stringify(this.#turns, undefined, 2));
    renameSync(`${this.#path}.new`, this.#path);
  }
}
