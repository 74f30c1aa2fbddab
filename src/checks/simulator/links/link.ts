/** The description of a simulated link, and the costs that a run measures on it (src/checks/simulator/README.md). */

/** The link between any two machines, in each direction. */
export interface Link {
  readonly rttMs: number;
  /** The rate in Mbit/s. */
  readonly mbit: number;
  /** A datagram that would wait longer than this for its turn is dropped. */
  readonly queueMs: number;
  readonly lossPercent: number;
  /** The share of datagrams that arrive 2 ms late. */
  readonly reorderPercent: number;
  /** The size of the values that the clients of a built-in store write. */
  readonly valueBytes: number;
}

export const defaultLink: Link = {
  rttMs: 30,
  mbit: 1000,
  queueMs: 20,
  lossPercent: 0,
  reorderPercent: 0,
  valueBytes: 300_000,
};

/** What a run on links has cost. A campaign reports the maximum of each figure. */
export interface LinkCosts {
  /** The bytes on all links, including IP and UDP headers. */
  readonly wireBytes: number;
  /** The most bytes that a machine was sent, per byte of the clients' values or distinct requests. */
  readonly wirePerByte?: number;
  /** The datagrams that found a queue full. */
  readonly overflows: number;
  /** Changes of the leader, if the system's health reports one. */
  readonly elections: number;
  /** These are measured only for the built-in stores. */
  readonly failedCalls?: number;
  readonly slowestCallMs?: number;
  readonly transfers?: number;
  readonly catchUpMs?: number;
}

/** The maximum of each figure. */
export const worstCosts = (one: LinkCosts | undefined, other: LinkCosts): LinkCosts => {
  const worst = { ...other };
  for (const [name, value] of Object.entries(one ?? {}) as [keyof LinkCosts, number][])
    worst[name] = Math.max(value, other[name] ?? 0);
  return worst;
};

/** About the time that TCP needs for `bytes`, after its slow start (Mathis et al., CCR 1997). */
export const tcpMs = ({ rttMs, mbit, lossPercent, reorderPercent }: Link, bytes: number): number => {
  const bytesPerTrip = (1448 * 1.22) / Math.sqrt((lossPercent + reorderPercent) / 100);
  return Math.max(bytes / (mbit * 125), (bytes / bytesPerTrip) * rttMs);
};

/** Whether a burst of small requests crosses the link in order, without loss, and well within a client's timeouts. */
export const isClean = ({ rttMs, mbit, queueMs, lossPercent, reorderPercent }: Link): boolean =>
  lossPercent + reorderPercent === 0 && rttMs <= 150 && mbit >= 100 && queueMs >= 10;

/** The links of default campaigns: between regions, slow and lossy, and between zones. */
export const campaignLinks: readonly Link[] = [
  { ...defaultLink, rttMs: 150, valueBytes: 600_000 },
  { ...defaultLink, mbit: 20, lossPercent: 1 },
  { ...defaultLink, rttMs: 2, reorderPercent: 2 },
];
