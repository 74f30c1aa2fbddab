/** Module hooks that apply a plant's patches while files are loaded (Node's customization hooks). */
import type { InitializeHook, LoadFnOutput, LoadHook } from 'node:module';
import { applyPatch, type Patch } from '../../checks/plants/plant.js';
import { registerModuleHooks } from '../../system/modules/in-thread.js';

const patched = (patches: readonly Patch[], url: string, loaded: LoadFnOutput): LoadFnOutput => {
  const file = url.replace(/ts$/, 'js');
  const concerning = patches.filter((patch) => file.endsWith(`/${patch.file.replace(/ts$/, 'js')}`));
  if (concerning.length === 0 || loaded.source === undefined || loaded.source === null) return loaded;
  const source =
    typeof loaded.source === 'string' ? loaded.source : Buffer.from(loaded.source as Uint8Array).toString();
  return { ...loaded, source: concerning.reduce(applyPatch, source) };
};

let received: readonly Patch[] = [];

/** Takes the patches from the loader. */
export const initialize: InitializeHook<readonly Patch[]> = (data) => {
  received = data;
};

/** Loads a file, patched where a patch names it. */
export const load: LoadHook = async (url, context, next) => patched(received, url, await next(url, context));

/** Applies `patches` to every module that this process loads from now on. */
export const registerPatches = (patches: readonly Patch[]): void =>
  void registerModuleHooks(
    { load: (url, context, next) => patched(patches, url, next(url, context)) },
    new URL(import.meta.url),
    patches,
  );
