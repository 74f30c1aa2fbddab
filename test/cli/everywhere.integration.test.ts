/** Bugs of host code in every node of a running cluster: `ironkeel plants --everywhere`. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isOfHostAlone } from '../../src/checks/plants/plant.js';
import { systemNamed } from '../../src/cluster/registry/systems.js';
import { toolsOf } from '../../src/cluster/registry/tool-context.js';
import { isCampaign } from '../campaign-size.js';
import { corpus } from '../plants/corpus.js';
import { Bench, lastJson } from './command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

it("disables a cluster's host code without affecting clients", async () => {
  const { code, stdout } = await bench.run('plants', '--everywhere', '--only', 'R47', '--seconds', '1', '--json');
  const json = lastJson(stdout);
  expect(json).toMatchObject({ ok: true, command: 'plants', planted: 1, shown: 1, broken: 0 });
  expect(json.rows).toMatchObject([{ id: 'R47', nodes: 3, understudies: 3, history: 'linearizable', lost: 0 }]);
  expect(code).toBe(0);
});

it('has clients for every system with a bug that it selects', async () => {
  const systems = new Set(corpus.filter(({ plant }) => isOfHostAlone(plant)).map(({ system }) => system));
  expect(systems).toContain('wormlog');
  for (const system of systems) expect(await toolsOf(await systemNamed(system)), system).toHaveProperty('service');
});

it.runIf(isCampaign)('keeps the order and the entries of a log', async () => {
  const { stdout } = await bench.run('plants', 'wormlog', '--everywhere', '--seconds', '1', '--json');
  expect(lastJson(stdout)).toMatchObject({ ok: true, shown: 1, rows: [{ history: 'linearizable', lost: 0 }] });
});

it('does not apply to bugs that the protocol shares', async () => {
  const { code, stderr } = await bench.run('plants', 'lock', '--everywhere', '--only', 'L1');
  expect(code).toBe(2);
  expect(stderr).toContain('a plant that changes only host code');
});
