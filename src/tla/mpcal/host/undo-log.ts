/** Lets a resource change its state at once, and take the changes back if the attempt aborts. */

export class UndoLog {
  readonly #undos: (() => unknown)[] = [];

  add(undo: () => unknown): void {
    this.#undos.push(undo);
  }

  /** Keeps the changes. Returns whether there were any. */
  commit(): boolean {
    const hasChanged = this.#undos.length > 0;
    this.#undos.length = 0;
    return hasChanged;
  }

  abort(): void {
    while (this.#undos.length > 0) this.#undos.pop()?.();
  }
}
