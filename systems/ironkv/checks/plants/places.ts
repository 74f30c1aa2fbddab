/** Where plants are planted, and how long they are looked for. */
import type { Hunt, Plant } from '../../../../src/checks/plants/plant.js';
import type { Parameters } from '../../shared/configuration.js';
import type { KvSteering } from '../simulation/steering.js';

/** A hunt whose parameters and options are IronKV's. */
export type KvHunt = Hunt<Parameters, KvSteering>;
/** A plant with such a hunt. */
export type KvPlant = Plant<KvHunt>;

/** A file of the host's parts. */
export const host = (part: string): string => `systems/ironkv/host/${part}.js`;
/** A file of the protocol's parts. */
export const protocol = (part: string): string => `systems/ironkv/protocol/${part}.js`;

export const hostFile = 'systems/ironkv/host/host.js';
export const specFile = 'systems/ironkv/spec.js';
export const invariantsFile = 'systems/ironkv/refinement/invariants/invariants.js';

/** Hosts that crash end the demand for progress, and are no fault that IronKV survives. */
const lastingFaults: readonly string[] = [
  'loss',
  'duplicate',
  'delay',
  'reorder',
  'corrupt',
  'partition',
  'one-way',
  'clog',
  'pause',
  'skew',
  'jump',
  'stranger',
];

/** What plain `simulate` does. */
export const defaults: KvHunt = { runs: 2000, steps: 1000, mixed: true };
/** Full runs with only network and clock faults. */
export const hunt: KvHunt = { runs: 150, steps: 800, faults: lastingFaults };
/**
 * For bugs of the host over packets of other hosts: strangers are away, who would be blamed for what they did not do.
 */
export const amongHosts: KvHunt = { ...hunt, faults: lastingFaults.filter((name) => name !== 'stranger') };
/** For bugs that stop progress: short safety phases, since what counts comes after the faults heal. */
export const live: KvHunt = { ...hunt, steps: 400 };
/** Controls must stay green over this much. */
export const control: KvHunt = { runs: 20, steps: 600, faults: lastingFaults };
