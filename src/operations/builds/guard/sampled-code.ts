/** Finds the module that holds a node's user code, and loads the copies on which samples run. */

import { createRequire } from 'node:module';
import { pureApply } from '../../../protocol/purity/machine.js';
import { stepMsMaxDefault } from '../../../refinement/ends-within.js';
import type { UserCode, UserMachine } from '../../../refinement/user-code.js';
import { isService } from '../../../services/api.js';
import { definitionOf, versionsOf } from '../../../services/definition.js';
import { machineOf } from '../../../services/machine.js';
import { findExport, isModulePath } from '../../../services/modules/modules.js';
import { globalVariables, type Surroundings } from '../../../services/modules/shared-objects.js';
import { setTrialCopy } from '../../../services/trial-copy.js';
import { E } from '../../../spec/prelude.js';
import type { Build, BuildModule } from '../build.js';
import { captureApart, captureShared } from '../capture.js';
import { noteCodeIn } from '../catches.js';
import { type Copy, loadCopy } from '../copy/stored-copy.js';
import { changedUnkept } from '../recording/recording.js';
import type { Sampler } from './code-file.js';
import { contained, differenceAmong } from './samples.js';
import { guardingPromises, noteOutsideUse, sealedLoader, takeOutsideUse } from './sealed-copy.js';
import { type Subject, subjectsOf } from './subjects.js';

type Code<C> = UserCode<C, never, never>;

/** Two copies of each version of the code. Only results on which both agree are kept as samples. */
export interface SampledCode {
  readonly subjects: readonly Subject[];
  readonly copies: readonly Subject[];
  readonly sampler: Sampler;
  /** Whether the copies have done something in which samplers differ, such as a `require` in a request. */
  dependsOnSampler(): boolean;
}

export const unsampled: SampledCode = { subjects: [], copies: [], sampler: 'sealed', dependsOnSampler: () => false };

const codeOfSystem = <C>(exported: unknown): Code<C> | undefined =>
  (exported as { readonly parts?: { readonly userCode?: Code<C> } } | null | undefined)?.parts?.userCode;

export const codeOfApplication = <C>(exported: unknown): Code<C> => {
  const machine = isService(exported)
    ? machineOf(exported, versionsOf(definitionOf(exported))[0])
    : (exported as UserMachine);
  const checked = { ...machine, apply: pureApply(machine) };
  return { machineOf: () => checked };
};

export const subjectsIn = ({ exported, enclosure }: Copy): readonly Subject[] =>
  subjectsOf(codeOfApplication(exported), undefined).map((subject) => ({ ...subject, around: enclosure.around }));

/** Why a stored build that gets the present values of some variables cannot run, as a clause; `undefined` if it can. */
export const environmentObjection = async (build: Build, surroundings: Surroundings): Promise<string | undefined> => {
  const { recording } = build;
  if (recording?.samples === undefined || !recording.hasListedEnv) return undefined;
  const changed = changedUnkept(recording, surroundings);
  if (changed.length === 0) return undefined;
  const copy = await loadCopy(build, { surroundings, onOutsideUse: noteOutsideUse });
  if (E.isLeft(copy)) return copy.left;
  const found = differenceAmong(subjectsIn(copy.right), recording.samples);
  return found && `it copies the environment, in which ${changed.slice(0, 5).join(', ')} changed, and now ${found}`;
};

/** Whether a sealed copy may lack what the program around the code has done, such as adding a plugin to a library. */
const sharesWithProgram = (modules: readonly BuildModule[]): boolean => {
  const { cache } = createRequire(import.meta.url);
  const names = globalVariables().filter((key) => typeof key === 'string');
  return modules.some(
    ({ format, path = '', source }) =>
      (format === 'commonjs' && path in cache) || names.some((name) => source.includes(name)),
  );
};

/** `Left` says why the code cannot be sampled without effects. */
export const sampledCode = async <C>(
  code: Code<C>,
  constants: C,
  application = '',
): Promise<E.Either<string, SampledCode>> => {
  if (code.machineOf === undefined && code.instanceOf === undefined) return E.right(unsampled);
  const served = code.instanceOf && isService(code.api) ? definitionOf(code.api) : undefined;
  if (served !== undefined) setTrialCopy(served, undefined);
  const isApplication = isModulePath(application);
  const place = isApplication ? application : findExport((value) => codeOfSystem(value) === code);
  if (place === undefined) return E.left('the cluster configuration does not name its module');
  const [file = '', exported = 'default'] = place.split('#');
  const { modules, gap } = await (isApplication ? captureApart(file, 'judge') : captureShared(file));
  noteCodeIn(modules);
  if (gap !== undefined) return E.left(gap);
  // The nodes of other systems may each read their own settings, and need not agree on their samples then.
  const load = await sealedLoader({ modules, exported }, isApplication);
  const copies: [readonly Subject[], readonly Subject[]] = [[], []];
  const around = guardingPromises();
  for (const level of [0, 1]) {
    const failure = contained(
      stepMsMaxDefault,
      level,
      () => {
        const subjects = subjectsOf((isApplication ? codeOfApplication : codeOfSystem)<C>(load()) ?? {}, constants);
        copies[level] = subjects.map((subject) => ({ ...subject, around }));
      },
      around,
    );
    const used = takeOutsideUse();
    if (used !== undefined) return E.left(`it uses ${used} while it loads`);
    if (failure !== undefined) return E.left(`an isolated copy of it does not load (${failure})`);
  }
  if (served !== undefined)
    contained(
      stepMsMaxDefault,
      0,
      () => {
        const api = codeOfSystem(load())?.api;
        if (isService(api)) setTrialCopy(served, definitionOf(api));
      },
      around,
    );
  const dependsOnSampler = (): boolean => load.hasRequiredLate() || sharesWithProgram(modules);
  return E.right({ subjects: copies[0], copies: copies[1], sampler: 'sealed', dependsOnSampler });
};
