import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { figuresIn } from '../../src/cli/commands/bench/redis-programs.js';
import { svgOf } from '../../src/cli/output/plot.js';
import { medianOf } from '../../src/tools/bench/median.js';
import { Bench } from './command-line.js';

describe('ironkeel bench compare', () => {
  let bench: Bench;
  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  it('says what to install if a Redis program is missing', async () => {
    const { code, stdout, stderr } = await bench.startWith({ env: { PATH: bench.folder } }, ['bench', 'compare']).ended;
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
    expect(stderr).toBe(
      'ironkeel: redis-server is not on the PATH. Install Redis (on Debian: redis-server and redis-tools).\n',
    );
  });

  it.each([
    [['--connections', '1,x'], '--connections takes a whole number from 1 to 1000, not "x".'],
    [['--op', 'incr'], '--op takes get or set, not "incr".'],
    [['--check', 'much'], '--check takes inline or off, not "much".'],
    [['--pipeline', '0'], '--pipeline takes a whole number from 1 to 1000, not "0".'],
  ])('refuses %j in one sentence', async (flags, sentence) => {
    expect(await bench.run('bench', 'compare', ...flags)).toEqual({
      code: 2,
      stdout: '',
      stderr: `ironkeel: ${sentence}\n`,
    });
  });
});

describe('the results of redis-benchmark', () => {
  const head =
    '"test","rps","avg_latency_ms","min_latency_ms","p50_latency_ms","p95_latency_ms","p99_latency_ms","max_latency_ms"';

  it('are found by the names of their columns', () => {
    const row = '"SET","3267.97","10.350","0.280","7.791","45.183","52.479","52.607"';
    expect(figuresIn(`${head}\n${row}\n`)).toEqual({ requestsPerSecond: 3267.97, p50Ms: 7.791, p99Ms: 52.479 });
  });

  it('are never made up', () => {
    expect(() => figuresIn('"SET","3267.97"\n')).toThrow('redis-benchmark printed no results');
    expect(() => figuresIn('')).toThrow('redis-benchmark printed no results');
  });
});

describe('the median', () => {
  it('is the middle value, or the mean of the two middle values', () => {
    expect(medianOf([3, 100, 1])).toBe(3);
    expect(medianOf([4, 1, 100, 2])).toBe(3);
    expect(medianOf([])).toBeNaN();
  });
});

describe('a plot', () => {
  const plot = {
    title: 'a < b',
    x: { label: 'clients' },
    y: { label: 'ms' },
    series: [
      {
        name: 'one',
        points: [
          [0, 0],
          [10, 5],
        ] as const,
      },
    ],
  };

  it('puts points where the axes say', () => {
    const svg = svgOf(plot);
    // Both axes begin at 0 and end at the largest value.
    expect(svg).toContain('points="64,352 616,56"');
    expect(svg).toContain('a &lt; b');
  });

  it('puts equal ratios equally far apart on an axis that is logarithmic', () => {
    const points = [
      [1, 0],
      [100, 1],
      [10_000, 2],
    ] as const;
    const svg = svgOf({ ...plot, x: { label: 'n', log: true }, series: [{ name: 'one', points }] });
    expect(svg).toContain('points="64,352 340,204 616,56"');
  });

  it('has points', () => {
    expect(() => svgOf({ ...plot, series: [] })).toThrow('a plot needs at least one point');
  });
});
