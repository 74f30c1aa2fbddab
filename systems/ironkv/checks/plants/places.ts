/** The files that plants patch, and the simulation budgets for finding them. */
import type { Hunt, Plant } from '../../../../src/checks/plants/plant.js';
import type { Parameters } from '../../shared/configuration.js';
import type { KvSteering } from '../simulation/steering.js';

/** The simulation settings with which to search for a plant (an injected bug), with IronKV's parameters and options. */
export type KvHunt = Hunt<Parameters, KvSteering>;
/** A plant whose search settings are a `KvHunt`. */
export type KvPlant = Plant<KvHunt>;

/** The path of a host module. */
export const host = (part: string): string => `systems/ironkv/host/${part}.js`;
/** The path of a protocol module. */
export const protocol = (part: string): string => `systems/ironkv/protocol/${part}.js`;

export const hostFile = 'systems/ironkv/host/host.js';
export const specFile = 'systems/ironkv/spec.js';
export const invariantsFile = 'systems/ironkv/refinement/invariants/invariants.js';

/** Omits crashes: IronKV does not survive the loss of a host, so a crash would disable the liveness check. */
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

/** Mixes light and full runs, as `simulate` does by default. */
export const defaults: KvHunt = { runs: 2000, steps: 1000, mixed: true };
/** Full runs with network faults, clock faults, pauses and unauthorized senders, but no crashes. */
export const hunt: KvHunt = { runs: 150, steps: 800, faults: lastingFaults };
/** For bugs in handling other hosts' packets. It omits unauthorized senders, so that the bug is not reported as SEC. */
export const amongHosts: KvHunt = { ...hunt, faults: lastingFaults.filter((name) => name !== 'stranger') };
/** For liveness bugs. The fault phase is short, because these show after the faults heal. */
export const live: KvHunt = { ...hunt, steps: 400 };
/** The runs that a control must pass. */
export const control: KvHunt = { runs: 20, steps: 600, faults: lastingFaults };
