/** Every declared proof has succeeded since its module or the prover last changed. `npm run prove` records that. */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { tlaDirectory } from '../../scripts/proofs/digests.mjs';
import { declaredProofs, orphanRecords, proveAndRecord, whyUnproved } from '../../scripts/proofs/records.mjs';

const declared = await declaredProofs();

it.each(declared)('$name is proved as it is now, and its proof is not empty', (entry) => {
  expect(whyUnproved(entry), 'run "npm run prove", and commit test/proofs/proved').toBeUndefined();
  const { warnings } = JSON.parse(readFileSync(entry.file, 'utf8'));
  expect(warnings.filter((warning: string) => !/LivePaxos.*no behavior was shown/.test(warning))).toEqual([]);
});

it('every record belongs to a declared proof', () => {
  expect(declared.map(({ name }) => name)).toEqual(expect.arrayContaining(['ironrsm-Replica', 'election-Election']));
  expect(orphanRecords(declared), 'run "npm run prove"').toEqual([]);
  expect(orphanRecords(declared.slice(1))).toEqual([declared[0].file]);
});

describe('the record of a proof', () => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-records-'));
  const at = (name: string): string => join(directory, name);
  const entry = { proof: { path: at('Count.tla'), invariant: 'Inv' }, file: at('Count.json') };
  const edit = (name: string, text: string, replacement: string): void => {
    const before = readFileSync(at(name), 'utf8');
    expect(before).toContain(text);
    writeFileSync(at(name), before.replace(text, replacement));
    onTestFinished(() => writeFileSync(at(name), before));
  };

  beforeAll(async () => {
    const body = "VARIABLE n\nInv == n \\in Nat\nSpec == n = 0 /\\ [][n' = n + Step]_n";
    writeFileSync(at('Count.tla'), `---- MODULE Count ----\nEXTENDS Steps\n${body}\n====`);
    writeFileSync(at('Steps.tla'), '---- MODULE Steps ----\nEXTENDS Integers\nStep == 1\n====');
    cpSync(tlaDirectory, at('tla'), { recursive: true });
    expect(whyUnproved(entry)).toBe('it has never been proved');
    expect((await proveAndRecord(entry)).result).toBe('proved');
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  it('outlasts changes of comments, of the evaluator and of monitors', () => {
    edit('Count.tla', 'VARIABLE', '\\* The count.\nVARIABLE');
    edit('tla/prove/decide.js', 'export ', '// A comment.\nexport  ');
    for (const name of ['compiler/compiler.js', 'monitor/compile.js']) edit(`tla/${name}`, 'export ', '0; export ');
    expect(whyUnproved(entry, at('tla'))).toBeUndefined();
  });

  it.each([
    ['Count.tla', 'n = 0', 'n = 1', 'modules'],
    ['Count.tla', '/\\ []', ' /\\ []', 'modules'],
    ['Steps.tla', '1', '2', 'modules'],
    ['tla/prove/decide.js', "'unsat'", "'sat'", 'prover'],
    ['tla/prove/solver/z3-main.js', 'import ', 'void 0; import ', 'prover'],
    ['tla/syntax/lexer.js', 'b: 2', 'b: 3', 'prover'],
  ])('is out of date if %s has %j replaced by %j', (name, text, replacement, part) => {
    edit(name, text, replacement);
    expect(whyUnproved(entry, at('tla'))).toBe(`its ${part} changed`);
  });

  it('does not cover another claim', () => {
    expect(whyUnproved({ ...entry, proof: { ...entry.proof, safety: 'n < 5' } })).toBe('its claims changed');
  });

  it('is not written by a proof that fails', async () => {
    edit('Steps.tla', '1', '-1');
    expect((await proveAndRecord({ ...entry, file: at('Failed.json') })).result).toBe('counterexample');
    expect(existsSync(at('Failed.json'))).toBe(false);
  });
});
