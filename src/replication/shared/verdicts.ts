/** The inputs and the log entry that end a dispute, and the places of a batch (README.md, "Failed positions"). */
import { verdictVersion } from '../../spec/result-history.js';
import type { AnyApplication, ServiceCommand } from './application.js';
import type { Request, UpgradeRequest } from './requests.js';

/** An input that changes only the trail of the node's own replica. */
export interface VerdictInput {
  readonly verdict: 'release' | 'abstain';
  readonly position: number;
}

export const isVerdictInput = (r: UpgradeRequest): r is UpgradeRequest & VerdictInput =>
  r.verdict === 'release' || r.verdict === 'abstain';

/** The decision that the batch before `position` fails, and that all later ones are undone. */
export interface Rollback {
  /** It takes effect only in this batch. In a later one, the members or the history may be others than it counted. */
  readonly opn: number;
  readonly position: number;
  /** Of the confirmed history at `position - 1`. */
  readonly digest: number;
}

export const rollbackRequest = ({ opn, position, digest }: Rollback): UpgradeRequest => ({
  tag: 'upgrade',
  version: verdictVersion,
  verdict: 'rollBack',
  position,
  values: [opn, digest],
});

/** The rollback that `r` orders, if any. It takes effect only in the batch at its `opn`. */
export const rollbackIn = (r: Request): Rollback | undefined => {
  if (r.tag !== 'upgrade' || r.verdict !== 'rollBack') return undefined;
  const [opn = 0, digest = 0] = r.values ?? [];
  return { opn, position: r.position ?? 0, digest };
};

/** Whether a replica in the state `app` keeps a trail, and may skip what it cannot compute. */
export const hasVerdicts = (application: AnyApplication, app: unknown, protocolVersion: number): boolean =>
  protocolVersion >= verdictVersion && application.historyOf?.(app) !== undefined;

/** More than a request can have. */
const operationsMax = 2 ** 24;

/** Identifies one call of a user's code in a batch. A tick or a command has only the operation 0. */
export const placeOf = (item: number, operation = 0): number => item * operationsMax + operation;

export const nothingSkipped: readonly number[] = [];

/** The state after a command that the replica cannot compute. */
export const afterSkippedCommand = ({ containment }: AnyApplication, app: unknown, command: ServiceCommand): unknown =>
  containment?.skippedCommand?.(app, command) ?? app;
