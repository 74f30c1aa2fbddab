/** The model checker finds the bugs of the applications on the spec of the registers alone. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { campaignOnly } from '../campaign-size.js';
import { Bench } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

it.each([
  ['log-holes', 'WL1', 'an entry is in the log once'],
  ...campaignOnly(
    ['wormlog', 'WL2', 'a later append has a later position'],
    ['wormtx', 'WT1', 'no two managers decide differently'],
    ['wormtx', 'WT2', 'no two managers decide differently'],
  ),
])('the model %s with the plant %s breaks "%s"', async (model, plant, rule) => {
  const { code, stdout } = await bench.run('explore', model, '--plant', plant);
  expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringContaining(rule) });
});
