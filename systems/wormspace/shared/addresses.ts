/** The address space: registers in segments, segments in spaces, and the keys under which servers store them. */

/** The number of registers in a segment. */
export const segmentSize = 1024;

/** The number of spaces that applications can use. Each space has its own trim watermark. */
export const spaceCount = 64;

const segmentsPerSpace = 2 ** 32;

/** The first segment of a space. Space 0 starts at segment 0. */
export const firstSegmentOf = (space: number): number => space * segmentsPerSpace;

/** The space that a segment belongs to. */
export const spaceOf = (segment: number): number => Math.floor(segment / segmentsPerSpace);

/** The highest segment that applications can use. */
export const segmentMax = firstSegmentOf(spaceCount) - 1;

/** The address of a segment's register. `offset` is from 0 to `segmentSize - 1`. */
export const addressOf = (segment: number, offset: number): number => segment * segmentSize + offset;

/** The segment that holds an address. */
export const segmentOf = (address: number): number => Math.floor(address / segmentSize);

/** The highest address that applications can use. */
export const addressMax = addressOf(segmentMax, segmentSize - 1);

/** Each segment has a metadata register, which holds its owner and precedes its data registers. */
export const keysPerSegment = segmentSize + 1;

/** The key of a segment's metadata register. */
export const ownerKeyOf = (segment: number): number => segment * keysPerSegment;

/** The key of a data register. */
export const keyOf = (address: number): number => address + segmentOf(address) + 1;

/** The segment that holds a key. */
export const segmentOfKey = (key: number): number => Math.floor(key / keysPerSegment);

/** The segment whose metadata register holds the chain's configuration of `epoch`. It is above `segmentMax`. */
export const configurationSegmentOf = (epoch: number): number => firstSegmentOf(spaceCount) + epoch;

/** The highest epoch of a chain. */
export const epochMax = segmentsPerSpace - 1;
