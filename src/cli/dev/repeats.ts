/** Merges the lines that every replica prints for the same write. A line that one node repeats is still new. */

/** How long after the first node another may print the same line. */
const lagMsMax = 3_000;
const linesMax = 10_000;

export class Repeats {
  /** How often each node has printed a line. The least recent line comes first. */
  readonly #lines = new Map<string, { readonly counts: Map<string, number>; readonly atMs: number }>();
  #heldAtMs = -Infinity;

  /** Call it while a node is down or cut off. That node prints the same lines later, when it catches up. */
  hold(nowMs: number): void {
    this.#heldAtMs = nowMs;
  }

  isNew(node: string, text: string, nowMs: number): boolean {
    for (const [old, { atMs }] of this.#lines) {
      if (this.#lines.size < linesMax && nowMs - Math.max(atMs, this.#heldAtMs) < lagMsMax) break;
      this.#lines.delete(old);
    }
    const counts = this.#lines.get(text)?.counts ?? new Map<string, number>();
    const count = (counts.get(node) ?? 0) + 1;
    const isNew = count > Math.max(0, ...counts.values());
    this.#lines.delete(text);
    this.#lines.set(text, { counts: counts.set(node, count), atMs: nowMs });
    return isNew;
  }
}
