/** The records of one session: its executed writes, ascending by seqno. The lists are changed in place. */
import type { WriteOutcome } from '../shared/commands.js';
import type { WriteRecord } from '../shared/messages.js';

/** The first position whose seqno is not below `seqno`. */
const positionOf = (records: readonly WriteRecord[], seqno: number): number => {
  let low = 0;
  let high = records.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((records[middle] as WriteRecord).seqno < seqno) low = middle + 1;
    else high = middle;
  }
  return low;
};

/** The recorded outcome of the write with `seqno`, if any. */
export const outcomeOf = (records: readonly WriteRecord[], seqno: number): WriteOutcome | undefined => {
  const record = records[positionOf(records, seqno)];
  return record?.seqno === seqno ? record.outcome : undefined;
};

/** Inserts a record in order. Returns false, and changes nothing, if its seqno is already present. */
export const addRecord = (records: WriteRecord[], record: WriteRecord): boolean => {
  const at = positionOf(records, record.seqno);
  if (at === records.length) records.push(record);
  else if (records[at]?.seqno === record.seqno) return false;
  else records.splice(at, 0, record);
  return true;
};

/** Drops the records below `floor`. */
export const dropBelow = (records: WriteRecord[], floor: number): void => {
  const count = positionOf(records, floor);
  if (count === 0) return;
  // V8 has no fast path for `copyWithin` of an array.
  for (let at = count; at < records.length; at++) records[at - count] = records[at] as WriteRecord;
  records.length -= count;
};
