/** Chooses between Node's two interfaces for module hooks. */
import module, {
  type LoadFnOutput,
  type LoadHookContext,
  type ResolveFnOutput,
  type ResolveHookContext,
} from 'node:module';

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

/** Registers `hooks`, or on older versions of Node the equivalent asynchronous hooks in `file`, which get `data`. */
export const registerModuleHooks = (hooks: InThreadHooks, file: URL, data?: unknown): void => {
  const { registerHooks } = module as { registerHooks?: (hooks: InThreadHooks) => unknown };
  if (registerHooks !== undefined && Number.parseInt(process.versions.node, 10) >= inThreadSinceNode)
    registerHooks(hooks);
  else module.register(file, { data });
};
