/** The node-local parameters that bound an engine's queues. Their defaults follow each node's memory budget. */
export const queueParameters: readonly string[] = ['heldBytesMax', 'voteBytesMax', 'retainBytesMax', 'segmentBytesMax'];
