/** Finds the module that holds a node's user code, and loads the copies on which samples run. */

import { noteCommonJs } from '../../../protocol/purity/ignored-writes.js';
import { pureApply } from '../../../protocol/purity/machine.js';
import { stepMsMaxDefault } from '../../../refinement/ends-within.js';
import type { UserCode, UserMachine } from '../../../refinement/user-code.js';
import { E } from '../../../spec/prelude.js';
import { findExport, isModulePath } from '../../modules/modules.js';
import { isService } from '../../service/api.js';
import { definitionOf, versionsOf } from '../../service/definition.js';
import { machineOf } from '../../service/machine.js';
import { setTrialCopy } from '../../service/trial-copy.js';
import { captureApart, captureShared } from '../capture.js';
import type { Sampler } from './code-file.js';
import { contained } from './samples.js';
import { guardingPromises, sealedLoader, takeOutsideUse } from './sealed-copy.js';
import { type Subject, subjectsOf } from './subjects.js';

type Code<C> = UserCode<C, never, never>;

/** Two copies of each version of the code. Only results on which both agree are kept as samples. */
export interface SampledCode {
  readonly subjects: readonly Subject[];
  readonly copies: readonly Subject[];
  readonly sampler: Sampler;
  /** Whether the copies have done something in which samplers differ: a `require` in a request, or a computed one. */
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
  // A program that embeds the node may have loaded these before the module hooks could see them.
  if (modules.some(({ format }) => format === 'commonjs')) noteCommonJs();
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
  return E.right({ subjects: copies[0], copies: copies[1], sampler: 'sealed', dependsOnSampler: load.hasRequiredLate });
};
