/** `provedModule`: declares a proved TLA+ module of a system, and links the protocol's steps to its actions. */
import { existsSync } from 'node:fs';
import { basename, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ActionProtocol } from '../../protocol/actions.js';
import {
  moduleStepRefused,
  type ProtocolRun,
  type ProvedModule,
  type RefusedStep,
  type SystemProof,
} from '../../refinement/cluster/proved-module.js';
import type { Transition } from '../../refinement/host/transition.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import { Atoms } from '../values/atoms.js';
import { show } from '../values/show.js';
import { constantFromJavaScript } from './from-javascript.js';
import { LoadedModule } from './loaded-module.js';
import { FollowedRun, type ModuleRun, Refusal } from './module-run.js';
import { constantsCheckOf } from './monitor-constants.js';

type Constants = Readonly<Record<string, unknown>>;

/** The types of a system that a link reads, given the type of its protocol. */
export type LinkTypes<P> =
  P extends ActionProtocol<infer C, infer S, infer M, infer Step>
    ? Omit<HostTypes, 'constants' | 'state' | 'message' | 'step'> & {
        readonly constants: C;
        readonly state: S;
        readonly message: M;
        readonly step: Step;
      }
    : never;

/** A finished run, as a link gets it. The link may look ahead in `transitions`, for example to collect all keys. */
export interface LinkedRun<T extends HostTypes> extends ProtocolRun<T> {
  /**
   * Starts a behavior of the module. The constants must satisfy its assumptions; `String` and `Number` stand for the
   * sets of all strings and integers. `init` has the values of the variables, if there are several initial states.
   */
  readonly start: (constants: Constants, init?: object) => ModuleRun;
}

/** The options of `provedModule`. */
export interface ProvedModuleOptions<T extends HostTypes> extends Omit<ProvedModule, 'path'> {
  /**
   * Called once for each checked run. The function that it returns is called with each protocol step, in order. A step
   * counts as linked if that function uses the module, or returns `'linked'` because the step needs no action.
   */
  readonly link?: (run: LinkedRun<T>) => (transition: Transition<T>) => void;
}

/** A loaded module keeps every string that it has seen, so the cache is dropped after this many runs. */
const cachedRunsMax = 200;

/** A link may use other constants in every run, so the least recently used module is dropped beyond this number. */
const cachedModulesMax = 48;

const evidenceLengthMax = 400;

/** The TypeScript compiler does not copy a module to `dist`, so a file that is missing there is beside the source. */
const locate = (file: string | URL): string => {
  const path = typeof file === 'string' ? resolve(file) : fileURLToPath(file);
  const parts = path.split(sep);
  const at = parts.lastIndexOf('dist');
  const sources = at < 0 ? [] : [parts.toSpliced(at, 1), parts.with(at, 'src')].map((source) => source.join(sep));
  return [path, ...sources].find(existsSync) ?? path;
};

const keyOf = (constants: Constants): string => {
  const atoms = new Atoms();
  return Object.entries(constants)
    .map(([name, value]) => `${name} = ${show(constantFromJavaScript(value, atoms, name))}`)
    .join('\n');
};

const firstRefused = <T extends HostTypes>(
  path: string,
  transitions: readonly Transition<T>[],
  follow: (transition: Transition<T>) => void,
): RefusedStep | undefined => {
  for (const [index, transition] of transitions.entries()) {
    try {
      follow(transition);
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      const rule = `every protocol step is allowed by the proved module ${basename(path, '.tla')}`;
      const protocolStep = showValue(transition.step, evidenceLengthMax);
      const evidence = { protocolStep, reason: error.message, ...error.evidence };
      return { index, violation: { code: moduleStepRefused, rule, evidence } };
    }
  }
  return undefined;
};

/**
 * An entry for the `proofs` of a system. `ironkeel prove SYSTEM` proves the claims, and the simulator checks runs
 * against the module through `link`. The file is read at the first check, which throws a `TlaError` if the module or
 * the link has a mistake.
 */
export function provedModule(
  file: string | URL,
  options: Omit<ProvedModule, 'path'> & { readonly link?: never },
): ProvedModule & { readonly checkRun?: never };
/** With a `link`, `T` is `LinkTypes<typeof protocol>`. */
export function provedModule<T extends HostTypes>(file: string | URL, options: ProvedModuleOptions<T>): SystemProof<T>;
export function provedModule<T extends HostTypes>(
  file: string | URL,
  { link, ...claims }: ProvedModuleOptions<T>,
): SystemProof<T> {
  const path = locate(file);
  const checkConstants = constantsCheckOf(path, claims.libraries ?? []);
  if (link === undefined) return { ...claims, path, checkConstants };
  const options = { configText: `SPECIFICATION ${claims.spec ?? 'Spec'}`, libraries: claims.libraries };
  const loaded = new Map<string, LoadedModule>();
  let [runs, calls] = [0, 0];
  const start = (constants: Constants, init?: object): ModuleRun => {
    const key = keyOf(constants);
    const module = loaded.get(key) ?? new LoadedModule(path, { ...options, constants });
    loaded.delete(key);
    loaded.set(key, module);
    if (loaded.size > cachedModulesMax) loaded.delete(loaded.keys().next().value as string);
    return new FollowedRun(module, init, () => calls++);
  };
  const checkRun = (run: ProtocolRun<T>): RefusedStep | undefined => {
    if (++runs % cachedRunsMax === 0) loaded.clear();
    const follow: (transition: Transition<T>) => unknown = link({ ...run, start });
    let linked = 0;
    const refused = firstRefused(path, run.transitions, (transition) => {
      calls = 0;
      if (follow(transition) === 'linked' || calls > 0) linked++;
    });
    run.onUnlinked?.(run.transitions.length - linked);
    return refused;
  };
  return { ...claims, path, checkRun, checkConstants };
}

/** The smallest majorities of `members`, as a value for a module's set of quorums. */
export const majoritiesOf = <A>(members: readonly A[]): ReadonlySet<ReadonlySet<A>> => {
  const choose = (from: readonly A[], count: number): readonly (readonly A[])[] =>
    count === 0
      ? [[]]
      : from.flatMap((first, i) => choose(from.slice(i + 1), count - 1).map((rest) => [first, ...rest]));
  return new Set(choose(members, Math.floor(members.length / 2) + 1).map((quorum) => new Set(quorum)));
};
