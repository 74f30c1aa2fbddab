/** The history that a load records for the linearizability checker. */
import { type Call, HistoryRecorder, type Result } from '../checks/linearizability/index.js';

/** The requests of a load and their replies. */
export type History = HistoryRecorder<Call, Result>;

/** An empty history on this process's clock. */
export const newHistory = (): History => new HistoryRecorder(() => performance.now() * 1e6);
