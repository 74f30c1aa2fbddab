/**
 * Checks a recording against a copy that Node's own loader has loaded. That copy gets only samples that had no effect
 * on the recorded one, and its output, timers and global variables are kept from the process.
 */
import fs from 'node:fs';
import { isBuiltin, syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import { loadWatched } from '../../../protocol/purity/ambient.js';
import { urlOfCopy } from '../../../services/modules/graph.js';
import { loadingApart, requiringFrom } from '../../../services/modules/late-require.js';
import { whyOf } from '../../../services/modules/modules.js';
import type { Property } from '../../../services/modules/shared-objects.js';
import { E } from '../../../spec/prelude.js';
import type { Build } from '../build.js';
import { Enclosure, holding } from '../copy/enclosure.js';
import { importAfter } from '../copy/es-modules.js';
import { callsBack, isEffect } from '../copy/node-modules.js';
import { type Callable, idleTimer, timerNames } from '../copy/overlay.js';
import type { Fingerprint } from '../fingerprint.js';
import type { BuildOrigin } from '../service-code.js';
import { codeOfApplication } from './sampled-code.js';
import { differenceAmong } from './samples.js';
import { noteOutsideUse } from './sealed-copy.js';
import { subjectsOf } from './subjects.js';

let count = 0;

const silenced = (isLoading: () => boolean): readonly Property[] => {
  const later = (run: Callable, ...args: unknown[]): void => {
    if (isLoading()) void Promise.resolve().then(() => run(...args));
  };
  const exceptOutput = (name: 'write' | 'writeSync'): Property => {
    const real = fs[name] as Callable;
    const write = (fd: unknown, data: string, ...rest: unknown[]): unknown =>
      fd === 1 || fd === 2 ? Buffer.byteLength(data) : real(fd, data, ...rest);
    return holding(name, write, fs);
  };
  return [
    exceptOutput('write'),
    exceptOutput('writeSync'),
    holding('queueMicrotask', later),
    holding('nextTick', later, process),
    ...[process.stdout, process.stderr].map((stream) => holding('write', () => true, stream)),
    ...[process, process.stdout, process.stderr].flatMap((emitter) =>
      ['on', 'once', 'addListener', 'prependListener'].map((name) => holding(name, () => emitter, emitter)),
    ),
    ...timerNames.flatMap((name) => [holding(name, idleTimer), holding(name, idleTimer, timers)]),
  ];
};

/**
 * A request may have its effect only once, as when it creates a file. Later samples then seem harmless, but are not
 * here.
 */
const withoutEffects = ({ modules }: Build, isLoading: () => boolean): readonly Property[] => {
  const guarded = (owner: object, key: string, isHarmless = (_: readonly unknown[]): boolean => false): Property => {
    const refuse = (): never => {
      noteOutsideUse(key);
      throw new Error(`a sample cannot use ${key}`);
    };
    const member = new Proxy(Reflect.get(owner, key) as Callable, {
      apply: (target, self, args) => (isLoading() || isHarmless(args) ? Reflect.apply(target, self, args) : refuse()),
      construct: (target, args, made) =>
        isLoading() || isHarmless(args) ? Reflect.construct(target, args, made) : refuse(),
    });
    return holding(key, member, owner);
  };
  const imported = modules.flatMap(({ imports }) => Object.values(imports).map(String)).filter(isBuiltin);
  const names = new Set(['process', 'fs', 'fs/promises', ...imported.map((name) => name.replace(/^node:/, ''))]);
  const ofModules = [...names].flatMap((name) => {
    const owner = process.getBuiltinModule(`node:${name}`) as object;
    if (name === 'crypto' || name === 'zlib')
      return Object.entries(Object.getOwnPropertyDescriptors(owner))
        .filter(([key, { value }]) => typeof value === 'function' && /^[a-z]/.test(key))
        .map(([key]) => guarded(owner, key, (args) => !callsBack(`${name}.${key}`, args)));
    const keys = Object.keys(owner).filter((key) => isEffect(`${name}.${key}`));
    return keys.filter((key) => typeof Reflect.get(owner, key) === 'function').map((key) => guarded(owner, key));
  });
  return [guarded(globalThis, 'fetch'), ...ofModules];
};

/** How Node's own copy differs from `fingerprints`, one for each version, as a clause; `undefined` if it does not. */
export const nativeDifference = async (
  { file, source, captured, surroundings }: BuildOrigin,
  fingerprints: readonly Fingerprint[],
): Promise<string | undefined> => {
  let isLoading = true;
  const enclosure = new Enclosure({
    replaced: [...withoutEffects(source, () => isLoading), ...silenced(() => isLoading)],
    variables: surroundings.globals,
    pristine: [],
  });
  const load = () => importAfter(() => enclosure.enter(), urlOfCopy(file, `native-${count++}`));
  const [loaded, own] = await loadingApart(() =>
    loadWatched(
      () => enclosure.loading(load),
      () => undefined,
    ).then(E.right, (error: unknown) => E.left(whyOf(error))),
  );
  isLoading = false;
  const requiring = requiringFrom(own, captured.index, surroundings.sharedFiles);
  if (E.isLeft(loaded)) return `one more copy of it does not load (${loaded.left})`;
  const compare = (): string | undefined => {
    syncBuiltinESMExports();
    const code = codeOfApplication<undefined>(loaded.right[source.exported]);
    return differenceAmong(subjectsOf(code, undefined), fingerprints);
  };
  const found = E.toUnion(E.tryCatch(() => enclosure.around(() => requiring(compare)), whyOf));
  syncBuiltinESMExports();
  return found && `a recorded copy of it differs from the original: ${found}`;
};
