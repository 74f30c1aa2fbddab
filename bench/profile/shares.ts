/** Where the time of processes went, by the parts of Ironkeel: from the CPU profiles that Node writes. */
import type { Profiler } from 'node:inspector';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { packageRoot } from '../../src/platform/package-root.js';

/** A profile as `node --cpu-prof` writes it. */
export type Profile = Pick<Profiler.Profile, 'nodes' | 'samples' | 'timeDeltas'>;

const { layerFiles }: { layerFiles(names: string): string } = createRequire(import.meta.url)(
  join(packageRoot, 'scripts/layer-files.cjs'),
);

/** The path in the checkout of the source of a built file. */
const sourceOf = (url: string): string => url.replace(/^.*\/(?=(src|systems)\/)/, '').replace(/\.js(\?.*)?$/, '.ts');

/** The innermost call in one of these files says whose time it is: codecs, maps and applications work for a caller. */
const owners: readonly (readonly [part: string, files: RegExp])[] = [
  ['comparison', /^src\/refinement\/host\/component-comparison\./],
  ['protocol', new RegExp(`^src/refinement/(host|run)/|${layerFiles('protocol')}`)],
  ['host code', new RegExp(layerFiles('host'))],
  ['records', /^src\/(host\/journal|node\/storage)\//],
  ['network', /^src\/network\/(?!(codec|ports)\/)/],
  [
    'gateway',
    /^src\/(redis|network\/ports|client|etcd\/(gateway|server))\/|^(src\/replication|systems\/[^/]+)\/client\//,
  ],
];

/** What has no caller in JavaScript, and what has none of `owners`. */
const [collector, rest] = ['collector', 'rest'];

/** A process that takes no steps is all theirs. */
const clients = 'clients';

/** The parts that `sharesOf` tells apart. */
export const parts: readonly string[] = [...owners.map(([part]) => part), collector, rest, clients];

/** In these a thread waits, and takes no processor. */
const waiting = /^(\(idle\)|fdatasync|fsync)$/;

/** Shares from 0 to 1 of all samples in which a process worked, the largest first. */
export interface Shares {
  readonly byPart: ReadonlyMap<string, number>;
  /** Without what they call. */
  readonly byFunction: ReadonlyMap<string, number>;
}

/** Clients load the main loop too, and a sample may fall into that: a call without a name. */
const runsLoop = ({ callFrame }: Profiler.ProfileNode): boolean =>
  callFrame.url.includes('/src/host/main-loop.') && callFrame.functionName !== '';

const partsByCall = ({ nodes }: Profile): ReadonlyMap<number, string> => {
  if (!nodes.some(runsLoop)) return new Map(nodes.map(({ id }) => [id, clients]));
  const calls = new Map(nodes.map((call) => [call.id, call]));
  const found = new Map<number, string>();
  const visit = (call: Profiler.ProfileNode | undefined, ofCaller: string): void => {
    if (call === undefined) return;
    const { url, functionName } = call.callFrame;
    const source = sourceOf(url);
    const own =
      functionName === '(garbage collector)' ? collector : owners.find(([, files]) => files.test(source))?.[0];
    found.set(call.id, own ?? ofCaller);
    for (const child of call.children ?? []) visit(calls.get(child), own ?? ofCaller);
  };
  visit(nodes[0], rest);
  return found;
};

const shares = (samples: readonly string[]): ReadonlyMap<string, number> => {
  const counts = new Map<string, number>();
  for (const name of samples) counts.set(name, (counts.get(name) ?? 0) + 1);
  return new Map([...counts].sort((a, b) => b[1] - a[1]).map(([name, count]) => [name, count / samples.length]));
};

/** Of all `profiles` together, without the first `fromMs` of each. Empty where nothing worked after that. */
export const sharesOf = (profiles: readonly Profile[], fromMs: number): Shares => {
  const [ofParts, ofFunctions]: [string[], string[]] = [[], []];
  for (const profile of profiles) {
    const partOf = partsByCall(profile);
    const frames = new Map(profile.nodes.map(({ id, callFrame }) => [id, callFrame]));
    let micros = 0;
    for (const [i, id] of (profile.samples ?? []).entries()) {
      micros += profile.timeDeltas?.[i] ?? 0;
      const frame = frames.get(id);
      if (micros < fromMs * 1000 || frame === undefined || waiting.test(frame.functionName)) continue;
      ofParts.push(partOf.get(id) ?? rest);
      ofFunctions.push(`${frame.functionName} ${frame.url.replace(/^.*\/|\?.*$/g, '')}`.trim());
    }
  }
  return { byPart: shares(ofParts), byFunction: shares(ofFunctions) };
};
