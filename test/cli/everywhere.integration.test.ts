/** Bugs of host code in every node of a running cluster: `ironkeel plants --everywhere`. */
import { afterEach, beforeEach, expect, it } from 'vitest';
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

it('does not apply to bugs that the protocol shares', async () => {
  const { code, stderr } = await bench.run('plants', 'lock', '--everywhere', '--only', 'L1');
  expect(code).toBe(2);
  expect(stderr).toContain('a plant that changes only host code');
});
