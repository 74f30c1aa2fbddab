/** Loads that `ironkeel bench` puts on IronRSM. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

describe('ironkeel bench rsm', () => {
  let bench: Bench;
  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  it('measures clients that keep several requests outstanding', async () => {
    const flags = ['--clients', '2', '--bundle', '64', '--datagram-bytes', '1200', '--seconds', '2', '--json'] as const;
    const { code, stdout } = await bench.run('bench', 'rsm', ...flags, '--app', 'counter');
    expect(code).toBe(0);
    const result = lastJson(stdout);
    expect(result).toMatchObject({ ok: true, errors: 0, clients: 2, bundle: 64, app: 'counter', violations: 0 });
    expect(result.datagramBytesMax).toBe(1200);
    expect(Number(result.requests)).toBeGreaterThan(0);
    expect(result).toMatchObject({ nodes: 3, check: 'inline', stepsChecked: result.steps });
  });

  it.runIf(isCampaign)('measures reads of existing values', async () => {
    const flags = ['--clients', '2', '--seconds', '1', '--op', 'get', '--value-bytes', '40', '--json'] as const;
    const { code, stdout } = await bench.run('bench', 'rsm', ...flags);
    expect(code).toBe(0);
    expect(lastJson(stdout)).toMatchObject({ ok: true, errors: 0, app: 'kv', op: 'get', valueBytes: 40 });
  });
});
