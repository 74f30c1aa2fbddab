/** Looks up command names case-insensitively, without allocating a string. */

const lowerCase = (byte: number): number => (byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte);

const isNamed = (bytes: Uint8Array, name: string): boolean => {
  for (let i = 0; i < bytes.length; i++) if (lowerCase(bytes[i] as number) !== name.charCodeAt(i)) return false;
  return true;
};

/** A set of names. */
export class CommandNames {
  readonly #byLength: string[][] = [];

  /** Throws on a name that is not made of lower-case letters, underscores and hyphens. */
  constructor(names: Iterable<string>) {
    for (const name of names) {
      if (!/^[a-z_-]+$/.test(name)) throw new Error(`"${name}" cannot name a command`);
      this.#byLength[name.length] ??= [];
      this.#byLength[name.length]?.push(name);
    }
  }

  /** The name that `bytes` spell, if it is in the set. */
  find(bytes: Uint8Array): string | undefined {
    const names = this.#byLength[bytes.length];
    if (names === undefined) return undefined;
    for (const name of names) if (isNamed(bytes, name)) return name;
    return undefined;
  }
}
