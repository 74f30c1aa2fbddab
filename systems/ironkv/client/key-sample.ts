/** Picks one of a cluster's keys uniformly, with one status request to each host. */
import { randomInt } from 'node:crypto';
import { E } from '../../../src/spec/prelude.js';
import { sampleNonces } from '../shared/key-sample.js';
import type { ClientOptions } from './port.js';
import { askStatus, type HostStatus } from './status.js';

/** The sample of one range, which is chosen in proportion to its number of keys. */
const keyAmong = (statuses: readonly HostStatus[]): Uint8Array | undefined => {
  let chosen: Uint8Array | undefined;
  let seen = 0;
  for (const { load } of statuses.flatMap(({ answer }) => answer?.ranges ?? [])) {
    if (load?.cuts[0] === undefined || load.keys === 0) continue;
    seen += load.keys;
    if (Math.random() * seen < load.keys) chosen = load.cuts[0].key;
  }
  return chosen;
};

/** A key that a host stored a moment ago, and that may have expired. `undefined` if no host reports one. */
export const sampleKey = async (cluster: ClientOptions, timeoutMs: number): Promise<Uint8Array | undefined> => {
  const statuses = await askStatus(cluster, timeoutMs, sampleNonces.first + randomInt(sampleNonces.count));
  return E.isLeft(statuses) ? undefined : keyAmong(statuses.right);
};
