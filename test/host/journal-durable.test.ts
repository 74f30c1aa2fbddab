/** The ends of a durable node's records: zeros that it writes ahead, what the power cut off, and damage. */
import { appendFileSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JournalReader, JournalWriter, journalFileName } from '../../src/host/journal/index.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const nodes = [{ id: 'a', address: '10.0.0.1:7000' }];
const identity = {
  system: 'lock',
  cluster: 'test',
  configuration: 1,
  application: null,
  nodes,
  parameters: {},
  node: 'a',
};

const journal = (preallocatedBytes: number, durable = true) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-zeros-'));
  const writer = new JournalWriter({ directory, identity, actionText: String, durable, preallocatedBytes });
  onTestFinished(() => {
    writer.end('the test has ended');
    rmSync(directory, { recursive: true });
  });
  const path = join(directory, journalFileName('a', 1, 1));
  let step = 0;
  const write = (steps: number): void => {
    for (let i = 0; i < steps; i++) {
      writer.append({ step: ++step, events: [{ tag: 'clock', timeMs: step }], actions: [], touches: [] }, false);
      writer.sync((error) => expect(error).toBeUndefined(), true);
    }
  };
  const open = (): JournalReader<string> => {
    const reader = new JournalReader<string>([path], E.right);
    onTestFinished(() => reader.close());
    return reader;
  };
  return { writer, path, write, open };
};

const endOf = (reader: JournalReader<string>) => {
  let item = reader.next();
  while (item.tag === 'step') item = reader.next();
  return { ...item, steps: reader.steps, wasDurable: reader.wasDurable, wasOverwritten: reader.wasOverwritten };
};

it('a file does not grow with each write', () => {
  const { path, write } = journal(4000);
  write(1);
  const { size } = statSync(path);
  write(10);
  expect(statSync(path).size).toBe(size);
});

it.each([0, 5, 54, 73, 200, 3_000_000])('%i trailing zeros in a file are not records', (zeros) => {
  const { writer, write, open } = journal(zeros);
  write(3);
  writer.turnPage(3);
  write(4);
  expect(endOf(open())).toMatchObject({ tag: 'nothing', steps: 7 });
});

it('a reader distinguishes corruption from zeros that have since been overwritten with records', () => {
  const { write, open } = journal(300);
  write(1);
  const reader = open();
  write(10);
  expect(endOf(reader)).toMatchObject({ tag: 'fault', steps: 1, wasDurable: true, wasOverwritten: true });
});

it('zeros in place of records are corruption, even while the node keeps writing', () => {
  const { path, write, open } = journal(4000);
  write(5);
  const first = open();
  first.next();
  writeFileSync(path, readFileSync(path).fill(0, first.offset, first.offset + 100));
  const reader = open();
  write(5);
  expect(endOf(reader)).toMatchObject({ tag: 'fault', steps: 1, wasDurable: true, wasOverwritten: false });
});

it('zeros are corruption in the journal of a non-durable node', () => {
  const { path, write, open } = journal(0, false);
  write(2);
  appendFileSync(path, Buffer.alloc(100));
  expect(endOf(open())).toMatchObject({ tag: 'fault', steps: 2 });
});

it("sync marks inside a client's value do not make a torn write look like corruption", () => {
  const other = journal(0);
  other.write(20);
  const { writer, path, write, open } = journal(0);
  write(3);
  const { size } = statSync(path);
  const received = { tag: 'receive', source: endPoint('10.0.1.1:9000'), bytes: readFileSync(other.path) } as const;
  writer.append({ step: 4, events: [received], actions: [], touches: [] }, false);
  writer.flush();
  writeFileSync(path, readFileSync(path).fill(0, size, size + 100));
  expect(endOf(open())).toMatchObject({ tag: 'fault', steps: 3, wasDurable: false });
});

it.each([
  ['its text', 20],
  ['its length, so that it looks cut off', 9],
])("a flipped bit in a later file's header counts as corruption of durable data: %s", (_, at) => {
  const { writer, path, write, open } = journal(0);
  write(1);
  writer.turnPage(1);
  write(3);
  const later = path.replace('000001', '000002');
  const bytes = readFileSync(later);
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(later, bytes);
  expect(endOf(open())).toMatchObject({ tag: 'fault', steps: 1, wasDurable: true });
});
