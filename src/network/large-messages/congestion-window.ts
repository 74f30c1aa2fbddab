/** How many bytes may be in flight to one destination, and how fast they leave. */

/** The sizes of a window, in bytes. */
export interface WindowSizes {
  readonly datagram: number;
  readonly min: number;
  readonly first: number;
  /** The most that may leave at once. It fits the receiver's socket buffer. */
  readonly burst: number;
}

/** Without the minimum, 10% random loss would leave too few chunks in flight to detect the next loss. */
export const windowSizesOf = (burstBytes: number, datagram: number): WindowSizes => {
  const burst = Math.max(burstBytes, 4 * datagram);
  const min = Math.min(Math.max(16 * 1024, 4 * datagram), burst);
  return { datagram, min, first: Math.min(Math.max(64 * 1024, min), burst), burst };
};
