/** The JSON that the dashboard page receives. It has only types, so that `web/` can share it. */
import type { ClusterView } from '../../tools/status/cluster-view.js';
import type { Development } from '../dev/model.js';

export interface Percentiles {
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** One poll, for the charts. A field is absent if nothing was measured. */
export interface Sample {
  readonly timeMs: number;
  readonly requestsPerSecond?: number | undefined;
  /** The latency of client requests. */
  readonly request?: Percentiles | undefined;
  /** The duration of host steps on the slowest node. */
  readonly step?: Percentiles | undefined;
}

/** A button of `dev` or the demo. */
export interface Control {
  readonly action: string;
  readonly label: string;
  /** The ID of the node; absent for the whole cluster. */
  readonly node?: string;
  readonly isEnabled: boolean;
  readonly hint: string;
}

export interface ClusterPanel {
  readonly view: ClusterView;
  /** The age of `view` by the server's clock, which may differ from the browser's. */
  readonly ageMs: number;
  /** Oldest first. */
  readonly samples: readonly Sample[];
  /** Only `dev` and the demo have them. Their server also opens the traces of refused steps. */
  readonly controls?: readonly Control[];
  readonly development?: Development;
}

export interface DashboardState {
  readonly clusters: readonly ClusterPanel[];
  /** Why the figures are no longer updated. */
  readonly problem?: string | undefined;
}

/** The result of pressing a button. */
export interface ActionResult {
  readonly ok: boolean;
  readonly text: string;
}
