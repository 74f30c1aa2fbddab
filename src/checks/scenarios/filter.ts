/** Which fields, packet kinds and steps a scenario prints: the commands `hide` and `only`. */

const isBelow = (line: string, name: string): boolean => line.startsWith(name) && /^[.:]/.test(line.slice(name.length));

/** A name is printed unless it is hidden, or an `only` is in effect that does not list it. */
export class OutputFilter {
  readonly #hidden = new Set<string>();
  #only: readonly string[] = [];

  hide(names: readonly string[]): void {
    for (const name of names) this.#hidden.add(name);
  }

  /** Replaces the previous list. An empty list ends the restriction. */
  only(names: readonly string[]): void {
    this.#only = names;
  }

  get isRestricted(): boolean {
    return this.#only.length > 0;
  }

  /** For a packet kind or a step. */
  showsName(name: string): boolean {
    return this.#shows((other) => other === name);
  }

  /** For a line `path: value`. */
  showsField(line: string): boolean {
    return this.#shows((name) => isBelow(line, name));
  }

  /** Whether `only` names a field inside the one at `path`. */
  looksInside(path: string): boolean {
    return this.#only.some((name) => isBelow(name, path));
  }

  #shows(matches: (name: string) => boolean): boolean {
    return ![...this.#hidden].some(matches) && (!this.isRestricted || this.#only.some(matches));
  }
}
