/**
 * The process that loads one build for `ironkeel dev`, and acts as its client. Node.js cannot unload a module, and a
 * user's module may hang or exit while it loads.
 */
import type { LoadedBuild } from './loaded-build.js';
import { traceLoads } from './loaded-files.js';
import { captureLoadOutput } from './user-output.js';
import { warmUp } from './warm-up.js';

export type Method = 'subjectIn' | 'load' | 'poll' | 'call';

export interface BuildRequest {
  readonly id: number;
  readonly method: Method;
  readonly args: readonly unknown[];
}

export type BuildNews =
  | { readonly tag: 'result'; readonly id: number; readonly value: unknown }
  | { readonly tag: 'failure'; readonly id: number; readonly message: string }
  | { readonly tag: 'read'; readonly file: string; readonly stamp: string }
  | { readonly tag: 'output'; readonly text: string };

const report = (news: BuildNews): void => void process.send?.(news, undefined, undefined, () => undefined);

process.on('disconnect', () => process.exit());
// The terminal sends Ctrl-C to the whole process group, and the parent ends this process itself.
process.on('SIGINT', () => undefined);
process.env.IRONKEEL_SOCKET ??= 'node';
const saveModules = await warmUp(process.argv[2] as string, 'build');
(await import('../../protocol/purity/detached-errors.js')).containDetachedErrors();
const build: LoadedBuild = new (await import('./loaded-build.js')).LoadedBuild();
traceLoads(process.argv[2] as string, (file, stamp) => report({ tag: 'read', file, stamp }));
captureLoadOutput((text) => report({ tag: 'output', text }));

process.on('message', async ({ id, method, args }: BuildRequest) => {
  try {
    report({ tag: 'result', id, value: await Reflect.apply(build[method], build, args) });
    if (method === 'load') saveModules();
  } catch (error) {
    report({ tag: 'failure', id, message: error instanceof Error ? error.message : String(error) });
  }
});
if (!process.connected) process.exit();
