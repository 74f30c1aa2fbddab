/** Explains a client's timeout that would otherwise look like an outage, such as a node of another wire version. */
import { wireVersion } from '../network/frame.js';
import type { OtherWire } from '../network/transport.js';
import type { Timeout } from './failure.js';

/** Describes the version mismatch and its fix, in one sentence without a full stop. */
export const otherWireWords = ({ source, version }: OtherWire): string => {
  const advice =
    version < wireVersion
      ? "use the client of the cluster's release, or move the data to a new cluster"
      : "upgrade this program to the cluster's release";
  return `the node at ${source} uses wire version ${version} and this program uses ${wireVersion}, so they cannot communicate: ${advice} (docs/upgrade.md)`;
};

const isTimeout = (value: unknown): value is Timeout =>
  typeof value === 'object' && value !== null && 'tag' in value && value.tag === 'Timeout' && 'message' in value;

/** Adds `cause` to an outcome that is a timeout, as `{ error }` or as a `Left`. Any other outcome is unchanged. */
export const withCause = <O>(outcome: O, cause: () => string | undefined): O => {
  if (typeof outcome !== 'object' || outcome === null) return outcome;
  for (const field of ['error', 'left']) {
    const failure = (outcome as Readonly<Record<string, unknown>>)[field];
    if (!isTimeout(failure)) continue;
    const words = cause();
    if (words !== undefined) return { ...outcome, [field]: { ...failure, message: `${failure.message}; ${words}` } };
  }
  return outcome;
};
