/** `ironkeel simulate` and `replay` with a host of which a step never ends: they do, and say where. */
import { afterEach, describe, expect, it } from 'vitest';
import { campaignOnly, isCampaign } from '../campaign-size.js';
import { Bench, lastJson } from './command-line.js';

const benches: Bench[] = [];

afterEach(async () => {
  for (const bench of benches.splice(0)) await bench.clean();
});

const lockHost = new URL('../../dist/systems/lock/host.js', import.meta.url).href;

/** Loaded into every thread of the command: nodes of the lock never come back from the step that begins epoch 2. */
const stuckHosts = `data:text/javascript,${encodeURIComponent(`
  const { LockHost } = await import('${lockHost}');
  const { next } = LockHost.prototype;
  LockHost.prototype.next = function (io) {
    next.call(this, io);
    while (this.epoch === 2);
  };`)}`;

const ended = async (...args: readonly string[]) => {
  const bench = new Bench();
  benches.push(bench);
  const { code, stdout } = await bench.startWith({ execArgv: ['--import', stuckHosts] }, [...args, '--json']).ended;
  return { code, stdout, json: lastJson(stdout) };
};

describe('a host with a step that never returns', () => {
  it.each([...campaignOnly('1'), '2'])('is reported with seed and node, on %s threads', async (jobs) => {
    const { code, stdout, json } = await ended(...['simulate', 'lock', '--jobs', jobs, '--step-limit', '1']);
    expect(code).toBe(1);
    expect(stdout).toMatch(/^VIOLATION \(host failure\) in seed 1, without faults, at n\d: .*HOST_ENDLESS/m);
    const replay = 'ironkeel simulate lock --seed 1 --runs 1 --steps 200 --faults none --simulator-version 8';
    expect(json.found).toMatchObject([{ code: 'HOST_ENDLESS', seed: 1, replay }]);
  });

  it.runIf(isCampaign).each(['1', '2'])('does not defeat the time limit, on %s threads', async (jobs) => {
    const { code, stdout, json } = await ended(...['simulate', 'lock', '--jobs', jobs, '--time-limit', '6']);
    expect([code, json.complete]).toEqual([4, false]);
    expect(stdout).toMatch(/^inconclusive: out of time in seed 1, where step \d+ of 10\.0\.0\.\d:7000 had run for/m);
  });

  it.runIf(isCampaign)('is reported by a replay, within the default limit', async () => {
    const { code, json } = await ended('replay', 'lock', '--seed', '5');
    expect(code).toBe(1);
    expect(json.found).toMatchObject([{ code: 'HOST_ENDLESS' }]);
  });
});
