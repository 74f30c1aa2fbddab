/**
 * A module may read a clock or a random source while it loads, as in `const startedAt = Date.now()`. A step that uses
 * the value looks deterministic until the process restarts. Such a module is therefore loaded a second time, with other
 * readings, and each step must have the same result in both copies.
 */
import { createHook } from 'node:async_hooks';
import { fileURLToPath } from 'node:url';
import { loadWatched, Probe } from '../../protocol/purity/ambient.js';
import { type Checked, collectChecked } from '../../protocol/purity/pure.js';
import { ownDirectory } from './hooks.js';

/** Whether the top level of a user's module is among the callers. Node, Ironkeel and libraries read clocks too. */
const isUserLoading = (): boolean => {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 50;
  const frames = (new Error().stack ?? '').split('\n');
  Error.stackTraceLimit = stackTraceLimit;
  const others = ['/node_modules/', 'node:', 'at async ', ownDirectory, fileURLToPath(ownDirectory)];
  const evaluation = frames.findIndex((frame) => frame.includes('node:internal/modules/esm/module_job'));
  return frames
    .slice(0, Math.max(0, evaluation))
    .some((frame) => /:\d+:\d+/.test(frame) && !others.some((other) => frame.includes(other)));
};

const twinsOf = async (href: string): Promise<readonly Checked[]> => {
  const late = new Probe(1);
  const load = (): Promise<unknown> => import(href.includes('?') ? `${href}-twin` : `${href}?apart=twin`);
  try {
    return (await collectChecked(() => loadWatched(load, () => (isUserLoading() ? late : undefined))))[1];
  } catch (error) {
    process.emitWarning(
      `${href} reads a clock or a random source while loading. Make sure that no step uses the value: a second copy, which would check that, failed to load (${error})`,
    );
    return [];
  }
};

/** Imports a user's module. */
export const importChecked = async (href: string): Promise<unknown> => {
  let hasRead = false;
  const noteReading = (): undefined => {
    hasRead ||= isUserLoading();
  };
  // A module that starts a server or a timer must not do so twice.
  let hasEffects = false;
  const effects = createHook({
    init: (_, type) => {
      hasEffects ||= type !== 'PROMISE' && !type.startsWith('RANDOM') && isUserLoading();
    },
  }).enable();
  const [exports, functions] = await collectChecked(() => loadWatched(() => import(href), noteReading)).finally(() =>
    effects.disable(),
  );
  if (!hasRead || hasEffects || functions.length === 0) return exports;
  const twins = await twinsOf(href);
  // The lists differ if the process had loaded a part of the module before. Nothing can be paired then.
  if (twins.length === functions.length && twins.every(({ name }, i) => name === functions[i]?.name))
    for (const [i, checked] of functions.entries()) checked.twin = twins[i]?.run;
  return exports;
};
