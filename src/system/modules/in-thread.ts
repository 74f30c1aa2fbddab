/** Chooses between Node's two interfaces for module hooks. */

import module, {
  type LoadFnOutput,
  type LoadHookContext,
  type ResolveFnOutput,
  type ResolveHookContext,
} from 'node:module';
import type { MessagePort } from 'node:worker_threads';

/**
 * The hooks of `module.registerHooks`. They run synchronously in the main thread, for `require` as well as `import`.
 */
export interface InThreadHooks {
  readonly resolve?: (
    specifier: string,
    context: ResolveHookContext,
    next: (specifier: string, context: ResolveHookContext) => ResolveFnOutput,
  ) => ResolveFnOutput;
  readonly load?: (
    url: string,
    context: LoadHookContext,
    next: (url: string, context: LoadHookContext) => LoadFnOutput,
  ) => LoadFnOutput;
}

/** From this version on, `module.register` prints a deprecation warning. Node 20 has no other interface. */
const inThreadSinceNode = 26;

/**
 * Registers `hooks`, and returns true. On older versions of Node, it registers the equivalent asynchronous hooks in
 * `file` instead, which get `data`.
 */
export const registerModuleHooks = (
  hooks: InThreadHooks,
  file: URL,
  data?: unknown,
  transferList: MessagePort[] = [],
): boolean => {
  const { registerHooks } = module as { registerHooks?: (hooks: InThreadHooks) => unknown };
  const isInThread = registerHooks !== undefined && Number.parseInt(process.versions.node, 10) >= inThreadSinceNode;
  if (isInThread) registerHooks(hooks);
  else module.register(file, { data, transferList });
  return isInThread;
};
