/** Attributes the calls in the start-up bundle to the modules that it was made of. */
import { readFileSync } from 'node:fs';
import type { Runtime } from 'node:inspector';
import { SourceMap } from 'node:module';
import { pathToFileURL } from 'node:url';
import type { Profile } from './shares.js';

/** `profile` as the plain build would have written it. The bundle must not have been rebuilt since. */
export const unbundled = (profile: Profile): Profile => {
  let map: SourceMap | undefined;
  const original = (frame: Runtime.CallFrame): Runtime.CallFrame => {
    if (!/[\\/]bundle[\\/]chunks\.js$/.test(frame.url)) return frame;
    const bundle = frame.url.startsWith('file:') ? frame.url : pathToFileURL(frame.url).href;
    map ??= new SourceMap(JSON.parse(readFileSync(new URL(`${bundle}.map`), 'utf8')));
    const entry = map.findEntry(frame.lineNumber, frame.columnNumber);
    return 'originalSource' in entry ? { ...frame, url: new URL(entry.originalSource, bundle).href } : frame;
  };
  return { ...profile, nodes: profile.nodes.map((node) => ({ ...node, callFrame: original(node.callFrame) })) };
};
