/** Lists a journal or a write-ahead log. The reader verifies every checksum on the way. */
import { type JournalItem, JournalReader, readJournalStart } from '../../host/journal/reader.js';
import { actionIn } from '../../refinement/host/action-text.js';
import { E } from '../../spec/prelude.js';
import type { MessageDecoder } from '../earlier-files.js';
import type { InspectedFile, InspectedRecord, SystemLookup } from './inspected-file.js';
import { decoderOf, stepRecord } from './step-record.js';

const recordOf = (
  item: Exclude<JournalItem<unknown>, { readonly tag: 'nothing' | 'fault' }>,
  decode: MessageDecoder | undefined,
): InspectedRecord => {
  if (item.tag === 'step') {
    // A journal does not store what a step touched.
    const { touches: _, ...step } = stepRecord(item.record, decode);
    return { ...step, released: item.released };
  }
  const { tag, ...fields } = item;
  return { type: tag, ...fields };
};

function* recordsIn(path: string, decode: MessageDecoder | undefined): Generator<InspectedRecord> {
  const reader = new JournalReader([path], actionIn);
  try {
    let item = reader.next();
    for (; item.tag !== 'nothing' && item.tag !== 'fault'; item = reader.next()) yield recordOf(item, decode);
    // A write-ahead log may hold anything after its last synced write. That is a crash, and not damage.
    const isDamage = item.tag === 'fault' && (reader.header.salt === undefined || reader.wasDurable);
    if (item.tag === 'fault' && isDamage) yield { type: 'damaged', ...item.violation.evidence };
    else if (item.tag === 'fault' || item.torn) yield { type: 'torn', file: reader.path, offset: reader.offset };
  } finally {
    reader.close();
  }
}

/** `Left`: why the file cannot be read. */
export const inspectJournal = async (path: string, lookup: SystemLookup): Promise<E.Either<string, InspectedFile>> => {
  const start = readJournalStart(path);
  if (E.isLeft(start)) return E.left(`${path} cannot be read: ${start.left.why}`);
  const { header, version } = start.right;
  const decode = await decoderOf(lookup, header.system, version);
  return E.right({ kind: 'journal', version, header: { ...header }, records: () => recordsIn(path, decode) });
};
