/** What a node and the thread of its metrics port send each other. */
import type { GatewayAddress } from '../../../network/ports/address.js';
import type { LogSettings } from '../log.js';
import type { Answer } from '../metrics-port.js';

/** The thread's `workerData`. */
export interface ThreadSettings {
  readonly address: GatewayAddress;
  readonly connectionsMax: number;
  /** See `NodeTimes`. */
  readonly diskCalls: Int32Array;
  /** Absent unless the node logs to stderr. */
  readonly log: LogSettings | undefined;
}

/** The thread's first message: its port, or the code of the error that kept it from listening. */
export type Listening = number | string;

/** Each later message of the thread. */
export interface Asked {
  readonly path: string;
}

/** The node's reply. */
export interface Answered extends Asked {
  readonly answer: Answer;
}
