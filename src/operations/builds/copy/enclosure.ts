/**
 * The global object of an auxiliary copy of a service. The copy runs in the node's realm, because states must keep
 * their prototypes. While it runs, and only then, the global object holds that copy's variables and functions. This
 * guards against ordinary code; it is no defense against hostile code.
 */
import { promiseHooks } from 'node:v8';
import { globalVariables, install, type Property, watchBuiltIns } from '../../../services/modules/shared-objects.js';

const real = { process, setTimeout, clearTimeout, setImmediate };

const loadWaitMsMax = 10_000;

const ignore = (): void => undefined;

/** A property that holds `value`, and is otherwise as it is now. */
export const holding = (key: string | symbol, value: unknown, owner: object = globalThis): Property => [
  owner,
  key,
  {
    value,
    writable: true,
    configurable: true,
    enumerable: Reflect.getOwnPropertyDescriptor(owner, key)?.enumerable ?? true,
  },
];

let current: Enclosure | undefined;
const owners = new WeakMap<object, Enclosure>();
const unguarded: Promise<unknown>[] = [];
let stopHooks: (() => void) | undefined;
let loads = 0;

/** Gives the process its own globals back, if a copy has replaced them. */
export const leaveEnclosure = (): void => current?.leave();

/** A copy has no timers or I/O, so its promises have all settled at the next turn of the event loop, or never do. */
const stopHooksSoon = (): void =>
  void real.setImmediate(() => {
    if (loads > 0) return;
    stopHooks?.();
    stopHooks = undefined;
  });

/** Lets whatever a copy awaits continue in its enclosure. */
const followPromises = (): void => {
  if (stopHooks !== undefined) return;
  stopHooks = promiseHooks.createHook({
    init: (promise) => {
      if (current === undefined) return;
      owners.set(promise, current);
      unguarded.push(promise);
    },
    before: (promise) => owners.get(promise)?.enter(),
    after: leaveEnclosure,
  }) as () => void;
  stopHooksSoon();
};

export interface EnclosureParts {
  /** What replaces the process's functions and objects. */
  readonly replaced: readonly Property[];
  /** The global `process`. */
  readonly process?: object;
  /** The copy's first global variables. */
  readonly variables: readonly Property[];
  /** Undoes what the configured code did to the built-in objects. */
  readonly pristine: readonly Property[];
}

export class Enclosure {
  /** What the copy has done to the built-in objects while it loaded. */
  patches: readonly Property[] = [];
  readonly #parts: EnclosureParts;
  #variables: readonly Property[];
  #undo: readonly Property[] = [];
  /** Set while the copy loads. It starts the time limit anew. */
  #onLoadingPause: (() => void) | undefined;
  #changes: (() => readonly Property[]) | undefined;

  constructor(parts: EnclosureParts) {
    this.#parts = parts;
    this.#variables = parts.variables;
  }

  enter(): void {
    if (current === this) return;
    leaveEnclosure();
    followPromises();
    const { replaced, pristine, process = real.process } = this.#parts;
    const hidden = globalVariables().map((key): Property => [globalThis, key, undefined]);
    this.#undo = install([...pristine, ...hidden, ...replaced]);
    // This property has a setter. Redefining it would discard all optimized code that mentions it.
    globalThis.process = process as NodeJS.Process;
    this.#changes = this.#onLoadingPause ? watchBuiltIns() : undefined;
    this.#undo = [...install(this.patches), ...this.#undo];
    install(this.#variables);
    current = this;
  }

  leave(): void {
    if (current !== this) return;
    current = undefined;
    this.#variables = install(globalVariables().map((key) => [globalThis, key, undefined])).toReversed();
    if (this.#changes !== undefined) this.patches = install(this.#changes());
    globalThis.process = real.process;
    install(this.#undo);
    this.#onLoadingPause?.();
    // An unhandled rejection would end the process.
    for (const promise of unguarded.splice(0)) Promise.prototype.then.call(promise, undefined, ignore);
  }

  readonly around = <R>(call: () => R): R => {
    this.enter();
    try {
      return call();
    } finally {
      this.leave();
    }
  };

  /**
   * Runs `load`, which must call `enter` where the copy's code begins. Rejects if that code then waits for `waitMsMax`.
   * Compiling and running do not count, because a slow or busy machine must not make a build open.
   */
  async loading<A>(load: () => Promise<A>, waitMsMax = loadWaitMsMax): Promise<A> {
    loads++;
    followPromises();
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_, reject) => {
      this.#onLoadingPause = () => {
        real.clearTimeout(timer);
        timer = real.setTimeout(() => reject(new Error('its loading does not end')), waitMsMax);
      };
    });
    try {
      return await Promise.race([load(), timeout]);
    } finally {
      // What the copy has started without awaiting it is part of its loading.
      await new Promise((done) => real.setImmediate(done));
      real.clearTimeout(timer);
      this.#onLoadingPause = undefined;
      loads--;
      stopHooksSoon();
    }
  }
}
