/**
 * Far more than a service can do, asked of real processes. How much it still answers depends here on what else the
 * machine runs, to which its nodes give way: test/client/overload.system.test.ts counts that in
 * virtual time.
 */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, lastJson } from '../cli/command-line.js';

describe('asked to store a gigabyte a second', () => {
  let bench: Bench;
  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  it.each(['rsm', 'kv'])(
    '%s stays up in bounded memory, and most failed requests are reported as not executed',
    async (system) => {
      const load = [
        '--op',
        'set',
        '--rate',
        '25000',
        '--value-bytes',
        '40000',
        '--records',
        '100',
        '--timeout',
        '1000',
      ];
      const { code, stdout } = await bench.start('bench', system, ...load, '--warm-up', '5', '--json').ended;
      expect(code).toBe(0);
      const over = lastJson(stdout);
      expect(over.violations).toBe(0);
      // Linux tells the memory; elsewhere it is 0.
      expect(Number(over.memoryMaxMb)).toBeLessThan(600);
      const failures = over.failures as Readonly<Record<string, number>>;
      const refused = failures['Timeout, not executed'] ?? 0;
      const failed = Number(over.errors) - (failures['never asked, the load fell behind'] ?? 0);
      expect(refused).toBeGreaterThan(0.8 * failed);
    },
  );
});
