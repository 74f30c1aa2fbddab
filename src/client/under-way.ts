/** What belongs to each request that has no outcome yet, by the request's id. */
export class UnderWay<T> {
  /**
   * In boxes, which are emptied. A Map whose keys come and go leaves tables behind among the old objects, and what
   * these held outlives every collection of the young ones: here that would be all that a request is made of.
   */
  readonly #boxes = new Map<number, { value: T | undefined }>();

  put(id: number, value: T): void {
    this.#boxes.set(id, { value });
  }

  /** What was put under `id`, once. */
  take(id: number): T | undefined {
    const box = this.#boxes.get(id);
    if (box === undefined) return undefined;
    const { value } = box;
    box.value = undefined;
    this.#boxes.delete(id);
    return value;
  }

  clear(): void {
    this.#boxes.clear();
  }
}
