/** What both sides of the failure detector and the leader oracle share. */
import type { Access, ResourceSetup, Use } from '../../shared/resource.js';
import { type Data, elementsOf, isSet } from '../../values/index.js';
import { peersOf } from '../participants.js';
import { durationMsMax } from '../timer/settings.js';

export interface DetectorSettings {
  readonly node: number;
  readonly nodeCount: number;
  readonly heartbeatMs: number;
  readonly timeoutMs: number;
  /** The nodes to which this one sends heartbeats. */
  readonly watchers: readonly number[];
  /** The nodes from which it expects heartbeats. */
  readonly watched: readonly number[];
  /** The processes that may lead, best first. */
  readonly candidates: readonly Data[];
  /** The node of a process, or `undefined` if the process does not run. */
  nodeOf(process: Data): number | undefined;
}

export interface DetectorState {
  readonly heartbeatAtMs: number;
  /** For each node, when it becomes suspected, or `suspected`, or `unwatched`. Node 1 comes first. */
  readonly deadlines: readonly number[];
  /** Whether a process of this node has declared its own failure. */
  readonly isSilent: boolean;
  /** The last node whose heartbeat arrived while it was suspected, or 0. A perfect detector never has one. */
  readonly wronglySuspected: number;
}

export const suspected = -1;

export const unwatched = -2;

export const heartbeat = 'heartbeat';

export const isOracle = ({ resource }: Use): boolean => resource === 'leader';

/** The process that a read or write of the detector is about. */
export const subjectOf = ({ path }: Access): Data => path[0] as Data;

const candidatesOf = (setup: ResourceSetup): readonly Data[] => {
  const oracle = setup.uses.find(isOracle);
  if (oracle === undefined) return [];
  const candidates = setup.options.formula('candidates', [])?.() ?? setup.initial(oracle);
  if (isSet(candidates)) return elementsOf(candidates);
  return setup.options.refuse(
    'candidates',
    `the leader oracle behind ${oracle.parameter} has no set of candidates; set "candidates" to a set of process identifiers`,
  );
};

export const detectorSettings = (setup: ResourceSetup): DetectorSettings => {
  const { options, node, nodeCount, uses } = setup;
  const misfit = uses.find((use) => !isOracle(use) && use.indexCount !== 1);
  if (misfit !== undefined)
    options.refuse(
      undefined,
      `a detector needs one index, the process to ask about; declare the parameter as "ref ${misfit.parameter}[_]"`,
    );
  const heartbeatMs = options.number('heartbeatMs', 100, 1, durationMsMax);
  const timeoutMs = options.number('timeoutMs', Math.min(10 * heartbeatMs, durationMsMax), 1, durationMsMax);
  if (timeoutMs <= heartbeatMs)
    options.refuse(
      'timeoutMs',
      `timeoutMs is ${timeoutMs}, so a running node would be suspected between two heartbeats; make it larger than heartbeatMs, which is ${heartbeatMs}`,
    );
  const isWatcher = uses.some((use) => setup.processesOf(use).some((process) => process.node === node));
  const others = Array.from({ length: nodeCount }, (_, i) => i + 1).filter((other) => other !== node);
  return {
    node,
    nodeCount,
    heartbeatMs,
    timeoutMs,
    watchers: peersOf(setup),
    watched: isWatcher ? others : [],
    candidates: candidatesOf(setup),
    nodeOf: (process) => setup.ownerOf(process),
  };
};
