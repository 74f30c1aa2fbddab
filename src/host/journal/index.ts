/** The journal of a node on disk, written while it runs and read by an audit (docs/lincheck.md). */
export { durableBlocks } from './durable-marks.js';
export {
  commonDigest,
  type HeaderFault,
  isRefusalMark,
  type JournalHeader,
  type JournalIdentity,
  journalFileName,
  type Recovery,
  refusalMark,
  type WalStep,
} from './format.js';
export { type JournalItem, JournalReader, readJournalHeader } from './reader.js';
export { JournalWriteError, JournalWriter, type JournalWriterOptions, preallocatedBytesDefault } from './writer.js';
