/**
 * Proves each declared module whose record in test/proofs/proved is out of date, and writes the record.
 *
 *     npm run prove -- [--list] [NAME...]
 *
 * A name selects the proofs that contain it, such as `ironrsm` or `Replica`. `--list` only prints what is out of date.
 */
import { rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { declaredProofs, orphanRecords, proveAndRecord, whyUnproved } from './proofs/records.mjs';

const { values, positionals } = parseArgs({ allowPositionals: true, options: { list: { type: 'boolean' } } });
const declared = await declaredProofs();
const unknown = positionals.find((part) => !declared.some(({ name }) => name.includes(part)));
if (unknown !== undefined) {
  console.error(`No proof is named "${unknown}". The proofs are ${declared.map(({ name }) => name).join(', ')}.`);
  process.exit(2);
}
if (!values.list) for (const file of orphanRecords(declared)) rmSync(file);

for (const entry of declared) {
  if (positionals.length > 0 && !positionals.some((part) => entry.name.includes(part))) continue;
  const why = whyUnproved(entry);
  console.log(`${entry.name}: ${why ?? 'up to date'}`);
  if (why === undefined || values.list) continue;
  const startMs = performance.now();
  const { result, text } = await proveAndRecord(entry);
  if (result !== 'proved') process.exitCode = 1;
  console.log(result === 'proved' ? `  proved in ${Math.round((performance.now() - startMs) / 1000)} s` : text);
}
