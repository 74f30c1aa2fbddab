/** Describes the code that a node has loaded, and compares it with the record of other code. */

import type { UserCode } from '../../../refinement/user-code.js';
import { isService } from '../../../services/api.js';
import { definitionOf } from '../../../services/definition.js';
import { type Layout, messageLayout, misreadings, requestLayout } from '../../../services/layout.js';
import { findExport, isModulePath } from '../../../services/modules/modules.js';
import { setTrialCopy } from '../../../services/trial-copy.js';
import type { Build } from '../build.js';
import { captureApart, captureShared } from '../capture.js';
import { noteCodeIn } from '../catches.js';
import { textDigest } from '../tokens.js';
import type { CodeRecord } from './code-file.js';

type Code<C> = UserCode<C, never, never>;

const codeOfSystem = (exported: unknown): Code<never> | undefined =>
  (exported as { readonly parts?: { readonly userCode?: Code<never> } } | null | undefined)?.parts?.userCode;

/** `undefined` if the cluster configuration does not name the code's module. `gap` says why no copy of it can run. */
const buildOf = async (code: object, application = ''): Promise<(Build & { gap: string | undefined }) | undefined> => {
  const isApplication = isModulePath(application);
  const place = isApplication ? application : findExport((value) => codeOfSystem(value) === code);
  if (place === undefined) return undefined;
  const [file = '', exported = 'default'] = place.split('#');
  const { modules, gap } = await (isApplication ? captureApart(file, 'judge') : captureShared(file));
  noteCodeIn(modules);
  return { modules, exported, gap };
};

/** The record of `code`. It also prepares the copy of a service on which handlers try requests. */
export const describeCode = async <C>(code: Code<C>, constants: C, application?: string): Promise<CodeRecord> => {
  const api = code.api ?? code.machineOf?.(constants)?.api;
  const service = isService(api) ? definitionOf(api) : undefined;
  const build = code.stateOf && (await buildOf(code, application));
  if (service !== undefined && code.stateOf !== undefined && code.machineOf === undefined) {
    const { sealedExport } = await import('../copy/sealed-copy.js');
    const copy = build && build.gap === undefined ? codeOfSystem(await sealedExport(build))?.api : undefined;
    setTrialCopy(service, isService(copy) ? definitionOf(copy) : undefined);
  }
  return {
    runtime: process.versions.node,
    requests: service === undefined ? {} : requestLayout(service, code.requestSchema),
    messages: code.peerSchema === undefined ? {} : messageLayout(code.peerSchema),
    fingerprints: {},
    ...(build && { edition: textDigest(build) }),
  };
};

/** A way in which the loaded code differs from a record. */
interface CodeChange {
  /** Whether clients would notice it too, and not only other nodes. */
  readonly misleadsClients: boolean;
  readonly words: string;
  readonly advice: string;
}

const orderAdvice = 'Restore the order and the names, and add new requests, messages and fields at the end';

/** A new name in an old position counts as a refactoring. */
const moved = (was: Layout, is: Layout): string | undefined =>
  misreadings(was, is).find(({ change }) => change === 'moved')?.words;

/** The most serious change. Without `editAdvice`, the system takes edits that move no field. */
export const changeFrom = (was: CodeRecord, is: CodeRecord, editAdvice: string | undefined): CodeChange | undefined => {
  const request = moved(was.requests, is.requests);
  if (request) return { misleadsClients: true, words: `in an old client's call, ${request}`, advice: orderAdvice };
  const message = moved(was.messages, is.messages);
  if (message) return { misleadsClients: false, words: `in a message, ${message}`, advice: orderAdvice };
  const isEdited = was.edition !== undefined && is.edition !== undefined && was.edition !== is.edition;
  if (!isEdited || editAdvice === undefined) return undefined;
  return { misleadsClients: false, words: 'a module or one of its imports has been edited', advice: editAdvice };
};
