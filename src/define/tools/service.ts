/** The clients that `ironkeel plants --everywhere` runs against a cluster that has a bug in every node. */
import type { Call, HistoryRecorder, HistoryVerdict, Result } from '../../checks/linearizability/index.js';
import type { ToolContext } from './context.js';

/** Running clients, and the replies that they received. */
export interface RunningService {
  readonly history: HistoryRecorder<Call, Result>;
  /** One disturbance that the system's bugs need in addition to a bad network and paused nodes. Called repeatedly. */
  readonly disturb?: () => Promise<void>;
  /** Stops the clients after their in-flight requests finish. */
  stop(): Promise<void>;
  /** Counts acknowledged writes that cannot be read back. Throws if the cluster does not reply. */
  lost(): Promise<number>;
  /** Whether the history is linearizable. */
  judge(): HistoryVerdict['answer'];
}

/** The cluster to start, and its clients. */
export interface ServiceTool {
  readonly nodes: number;
  readonly application?: string;
  /** The number of administrator addresses in the cluster configuration. */
  readonly administrators?: number;
  readonly parameters?: Readonly<Record<string, number>>;
  start(context: ToolContext): Promise<RunningService>;
}
