/** The options with which plants steer IronKV's simulation. The seed decides whatever they leave open. */
import type { NumberChoice } from '../../../../src/checks/simulator/steering.js';
import type { SessionHabits } from './client.js';

/** The allowed fields of a plant's `hunt.systemOptions`. */
export type KvSteering = {
  /** The number of client machines. */
  readonly machines?: number;
  /** The share of client machines that act as gateways; 0.3 by default. */
  readonly gatewayShare?: number;
  /** The seeds with Redis clients keep them despite other options, and use the gateway of replicated groups. */
  readonly groupGateways?: boolean;
  /** Gateways never give up on a request. */
  readonly patientGateways?: boolean;
  /** Fixed habits of every session. */
  readonly habits?: Partial<Omit<SessionHabits, 'thinkMsMax'>>;
  /** The longest pause of a user between two requests, drawn for each session. */
  readonly thinkMsMax?: NumberChoice;
  /** The keys that clients use. */
  readonly keys?: readonly string[];
  /** Whether the keys have tags. By default they do in some runs without other options. */
  readonly tags?: boolean;
  /** Whether clients send transactions that exceed the budget of a request. */
  readonly costly?: boolean;
  /** Whether a client takes random steps of key snapshots. By default one does in some runs without other options. */
  readonly snapshots?: boolean;
  /** `valid writes`: only writes, with keys and values within the limits. By default all commands are drawn. */
  readonly workload?: 'gets and sets' | 'valid writes';
  /** Administrators move ranges almost without a pause, and try each command up to 1,000 times. */
  readonly busyAdministrators?: boolean;
  /** The share of runs in which hosts join and leave; 0.6 by default. */
  readonly changingShare?: number;
  /** The share of runs in which a client invents sessions; 0.3 by default. */
  readonly attackedShare?: number;
  /** The session forger uses only the highest possible session numbers, or the highest of the first announced block. */
  readonly inventsHighest?: boolean;
  /** Every run has a client that misuses its sessions in this way. */
  readonly misuser?: FaultyClientOptions;
};

/** How the client that misuses its sessions behaves. */
export type FaultyClientOptions = {
  /** Whether its new requests are ordered; drawn for each by default. */
  readonly ordered?: boolean;
  /** How many messages it sends in a run. */
  readonly requestsMax?: number;
};
