import { describe, expect, it } from 'vitest';
import { type PartTable, wrapSystem } from '../../src/define/transformers/index.js';
import { SeqNumHost } from '../../src/define/transformers/seq-num/host.js';
import type { Numbered } from '../../src/define/transformers/seq-num/messages.js';
import { type ActionRecord, endPoint, type Host, type StepIo, type TypesOf } from '../../src/index.js';
import { primaryBackup } from '../../systems/primary-backup/system.js';

type Types = TypesOf<typeof primaryBackup>;

const same = <A>(value: A): A => value;
const view = { constants: same, state: same, wrap: same, unwrap: same };
const required: PartTable = {
  protocol: 'same',
  schema: 'same',
  parameters: 'same',
  constants: 'same',
  fixed: 'same',
  cluster: 'same',
  simulation: 'same',
};

describe('a wrapped system', () => {
  it('has only the parts that its table keeps', () => {
    const table: PartTable = { ...required, clients: 'projected', host: 'dropped', wireName: 'derived' };
    const { parts } = wrapSystem<Types, Types>(primaryBackup, table, view, () => ({ wireName: 'other' }));
    expect(Object.keys(parts).sort()).toEqual([...Object.keys(required), 'clients', 'wireName'].sort());
  });

  it('is refused if its wrapper supplies a part against the table', () => {
    expect(() => wrapSystem<Types, Types>(primaryBackup, required, view, () => ({ fixed: [] }))).toThrow(
      'supplies "fixed": mark it as derived',
    );
  });
});

describe("an inner host's action record", () => {
  const me = endPoint('10.0.0.1:7000');

  /** The node receives three packets, of which the second repeats the first. */
  const recordedIndex = (index: number): number | undefined => {
    const inner: Host<string, ActionRecord> = {
      next: (io) => {
        io.receiveAll(8);
        io.record({ action: 'take', index });
      },
      wakeAtMs: () => Infinity,
    };
    const records: ActionRecord[] = [];
    const io: Partial<StepIo<Numbered<string>, ActionRecord>> = {
      me,
      receiveAll: () =>
        [0, 0, 1].map((number) => ({ source: me, target: me, message: { tag: 'numbered', number, message: 'x' } })),
      record: (record) => records.push(record),
      touch: () => undefined,
    };
    new SeqNumHost(inner, 8).next(io as Required<typeof io>);
    return records[0]?.index;
  };

  it("names the packet's place in the node's step", () => {
    expect([0, 1].map(recordedIndex)).toEqual([0, 2]);
  });

  it('names no packet if the inner host received none at that index', () => {
    expect(recordedIndex(2)).toBe(-1);
  });
});
