/** Each check of the chain of effects is needed: without it, the model checker finds a run that breaks safety. */
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkTla } from '../../src/tla/index.js';

const source = readFileSync(new URL('../../systems/ironrsm/proof/Chain.tla', import.meta.url), 'utf8');

const constants = `CONSTANTS
  Evaluators = {"a", "b"} Tokens = {0, 1, 2} States = {0, 1} Bytes = {0, 1} Requests = {"none", "q"} Replies = {"ok"}
  NoToken = 0 NoBytes = 0 NoRequest = "none" NoReply = "ok" Patch <- SmallPatch Join <- SmallJoin`;

const safety = 'AppliedAsComputed RepliesAreCommitted AtMostOnce';

const search = (text: string) => {
  const directory = mkdtempSync(join(tmpdir(), 'ironkeel-chain-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, 'Chain.tla'), text);
  copyFileSync(new URL('SmallChain.tla', import.meta.url), join(directory, 'SmallChain.tla'));
  const configText = `SPECIFICATION Spec\n${constants}\nCONSTRAINT Small\nINVARIANTS ${safety}`;
  return checkTla(join(directory, 'SmallChain.tla'), { configText, statesMax: 200_000 });
};

it('the chain passes the model checker at a small size', async () => {
  const { complete, violations, distinct } = await search(source);
  expect({ complete, violations }).toEqual({ complete: true, violations: [] });
  expect(distinct).toBeGreaterThan(1000);
});

const tla = String.raw;

it.each([
  ["the check of an effect's stamp", 'ApplyEffect', 'SameStamp(l.at, store)', 'AppliedAsComputed'],
  ['the condition of a claim', 'ApplyClaim', 'c.from = store.epoch', 'AppliedAsComputed'],
  ['the session layer', 'ApplyEffect', tla`\A d \in done : d.request # l.request`, 'AtMostOnce'],
])('the chain has an unsafe run without %s', async (_, action, guard, broken) => {
  const at = source.indexOf(`\n${action}(`);
  const { violations } = await search(source.slice(0, at) + source.slice(at).replace(guard, 'TRUE'));
  expect(violations.map(({ rule }) => rule)).toEqual([expect.stringContaining(broken)]);
});
