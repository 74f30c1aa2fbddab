/** What WormPaxos adds to the command line. */
import { serviceTools } from '../../src/replication/tools/index.js';

export const { operations, store, bench, service } = serviceTools({
  label: 'WormPaxos',
  answersReads: false,
  parameters: { suspectMs: 100, heartbeatPeriodMs: 10, segmentBatches: 16 },
});
