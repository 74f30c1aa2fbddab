/** Module hooks that apply a plant's patches while files are loaded (Node's customization hooks). */
import { type LoadFnOutput, registerHooks } from 'node:module';
import { applyPatch, type Patch } from '../../../checks/plants/plant.js';

const patched = (patches: readonly Patch[], url: string, loaded: LoadFnOutput): LoadFnOutput => {
  const file = url.replace(/ts$/, 'js');
  const concerning = patches.filter((patch) => file.endsWith(`/${patch.file.replace(/ts$/, 'js')}`));
  if (concerning.length === 0 || loaded.source === undefined || loaded.source === null) return loaded;
  const source =
    typeof loaded.source === 'string' ? loaded.source : Buffer.from(loaded.source as Uint8Array).toString();
  return { ...loaded, source: concerning.reduce(applyPatch, source) };
};

/** Applies `patches` to every module that this process loads from now on. */
export const registerPatches = (patches: readonly Patch[]): void =>
  void registerHooks({ load: (url, context, next) => patched(patches, url, next(url, context)) });
