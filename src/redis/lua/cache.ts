/** A gateway's scripts by SHA-1, for EVALSHA. */
import type { ScriptLimits } from './jobs.js';
import type { Shebang } from './shebang.js';

/** A script that compiles. */
export interface Script extends Shebang {
  readonly sha: string;
}

type CacheLimits = Pick<ScriptLimits, 'cachedScriptsMax' | 'cachedBytesMax'>;

/**
 * Evicts the least recently used script when it is full. Scripts from SCRIPT LOAD go last, because some clients load
 * theirs only once, and a stream of generated EVAL texts must not displace them.
 */
export class ScriptCache {
  readonly #limits: CacheLimits;
  readonly #evaluated = new Map<string, Script>();
  readonly #loaded = new Map<string, Script>();
  #bytes = 0;

  constructor(limits: CacheLimits) {
    this.#limits = limits;
  }

  /** The script with this SHA-1 in lower case. Counts as a use. */
  get(sha: string): Script | undefined {
    const scripts = this.#loaded.has(sha) ? this.#loaded : this.#evaluated;
    const script = scripts.get(sha);
    if (script === undefined) return undefined;
    scripts.delete(sha);
    scripts.set(sha, script);
    return script;
  }

  /** Keeps a script, whose source must not be a view of a larger buffer. */
  add(script: Script, origin: 'eval' | 'load'): void {
    const scripts = origin === 'load' || this.#loaded.has(script.sha) ? this.#loaded : this.#evaluated;
    const isNew = !this.#evaluated.has(script.sha) && !this.#loaded.has(script.sha);
    this.#remove(script.sha);
    if (isNew) this.trim(1, script.source.length);
    scripts.set(script.sha, script);
    this.#bytes += script.source.length;
  }

  /** Evicts scripts until `count` more, of `bytes` in total, fit the current limits. */
  trim(count = 0, bytes = 0): void {
    const { cachedScriptsMax, cachedBytesMax } = this.#limits;
    while (
      this.#evaluated.size + this.#loaded.size + count > cachedScriptsMax ||
      this.#bytes + bytes > cachedBytesMax
    ) {
      const [oldest] = (this.#evaluated.size > 0 ? this.#evaluated : this.#loaded).keys();
      if (oldest === undefined) break;
      this.#remove(oldest);
    }
  }

  /** SCRIPT FLUSH. */
  clear(): void {
    this.#evaluated.clear();
    this.#loaded.clear();
    this.#bytes = 0;
  }

  #remove(sha: string): void {
    this.#bytes -= (this.#evaluated.get(sha) ?? this.#loaded.get(sha))?.source.length ?? 0;
    this.#evaluated.delete(sha);
    this.#loaded.delete(sha);
  }
}
