/**
 * No format changes without a new version: messages and states did so once, and nodes of the builds before could not be
 * replaced one by one any more. The texts in `formats` say what each version is.
 */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { schema } from '../../src/network/codec/schema.js';
import { type Format, formatsOfThisBuild, formOf, textOf, unnoticedChange } from './formats.js';

const fileOf = (name: string): string => fileURLToPath(new URL(`./formats/${name}.txt`, import.meta.url));

describe('the data that nodes send and store', () => {
  it('has the format of its declared version', async () => {
    for (const format of await formatsOfThisBuild()) {
      const file = fileOf(format.name);
      // Not even `-u` writes another format under the same version.
      if (existsSync(file)) expect(unnoticedChange(format, readFileSync(file, 'utf8'))).toBeUndefined();
      await expect(textOf(format)).toMatchFileSnapshot(file);
    }
  });
});

describe('a format that changes', () => {
  const ping = schema((S) => S.struct({ nonce: S.nat, note: S.text(8) }));
  const formatWith = (form: string, version = 3): Format => ({
    ...{ name: 'ping', version, versionIn: 'wireVersion, src/network/frame.ts', parts: { ping: form } },
  });
  const kept = textOf(formatWith(formOf(ping)));

  it.each([
    ['a new field', schema((S) => S.struct({ nonce: S.nat, note: S.text(8), urgent: S.boolean }))],
    ['another order', schema((S) => S.struct({ note: S.text(8), nonce: S.nat }))],
    ['another bound', schema((S) => S.struct({ nonce: S.nat, note: S.text(9) }))],
    ['a field that may be null', schema((S) => S.struct({ nonce: S.nullable(S.nat), note: S.text(8) }))],
  ])('by %s fails with instructions, unless its version is new', (_, changed) => {
    const sentence = unnoticedChange(formatWith(formOf(changed)), kept);
    expect(sentence).toMatch(
      /^The format "ping" has changed, and its version 3 has not.*Raise the version \(wireVersion/,
    );
    expect(sentence).toContain('CONTRIBUTING.md');
    expect(unnoticedChange(formatWith(formOf(changed), 4), kept)).toBeUndefined();
  });

  it('is not reported if nothing changed', () => {
    expect(unnoticedChange(formatWith(formOf(ping)), kept)).toBeUndefined();
  });
});
