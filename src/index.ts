/**
 * All of the framework's public doors in one. There is one for each layer besides: `ironkeel/host`,
 * `ironkeel/protocol`, `ironkeel/refinement`, `ironkeel/checks`, `ironkeel/client`, and `ironkeel/vitest`. Systems are
 * separate: `ironkeel/systems/lock`, `ironkeel/systems/ironrsm`.
 */
export * from './checks/index.js';
export type { Healed, Progress } from './checks/simulator/progress.js';
export * from './client/index.js';
export {
  configurationDigest,
  judgeRecorded,
  judgeRecordedBy,
  type PortEffects,
  seedsOf,
  simulationOf,
} from './deprecated.js';
export * from './host/index.js';
export {
  commonDigest,
  durableBlocks,
  type HeaderFault,
  type JournalHeader,
  type JournalIdentity,
  type JournalItem,
  JournalReader,
  JournalWriteError,
  JournalWriter,
  type JournalWriterOptions,
  journalFileName,
  readJournalHeader,
} from './host/journal/index.js';
export { bytesOfStep, Journal, StepWindow } from './host/journal/journal.js';
export {
  type LoopIo,
  type LoopParts,
  type LoopTime,
  type LoopTransport,
  MainLoop,
  type ReleaseGate,
  type StepJudge,
  type Understudy,
} from './host/main-loop.js';
export { type HostParts, type LocalDoor, type NodeParts, RunningNode, startNode } from './host/node.js';
export { monotonicNowMs, realTime, realTimeFrom } from './host/real-time.js';
export { PhasedStepIo, type StepIoParts } from './host/step/phased-step-io.js';
export {
  type AckDrop,
  type ChunkDrop,
  type DatagramDrop,
  type NetworkCounters,
  newCounters,
  type SealDrop,
} from './network/counters.js';
export { type Datum, decodedBytesOf, Inbox } from './network/inbox.js';
export type { ClientKeys, PublicKey } from './network/sealed/key-ring.js';
export type { KeyPair } from './network/sealed/noise.js';
export type { KeyNews, TransportKeys } from './network/sealed/sealing.js';
export {
  bundleMessagesDefault,
  openTransport,
  pacingDefaults,
  reassemblyDefaults,
  Transport,
  type TransportOptions,
} from './network/transport.js';
export { wireName } from './network/wire-name.js';
export * from './protocol/index.js';
export * from './refinement/index.js';
export {
  type Bundle,
  defineSystem,
  type Runner,
  type SimulationParts,
  type System,
  type SystemParts,
  systemOf,
  type TypedSystem,
  type TypesOf,
} from './system/define-system.js';
export { type ExplorationEntry, entry, hosts } from './system/exploration-entry.js';
export { readKeyFile } from './system/key-file.js';
export { membersOf } from './system/members.js';
export { type SeqNumTypes, seqNum } from './transformers/seq-num.js';
