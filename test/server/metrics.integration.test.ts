import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, logLines } from '../cli/command-line.js';

let bench: Bench;
beforeEach(() => {
  bench = new Bench();
});
afterEach(() => bench.clean());

const get = async (port: number, path: string) => {
  const response = await fetch(`http://127.0.0.1:${port}${path}`);
  return { status: response.status, text: await response.text() };
};

/** A figure of `/metrics`, by its name and labels. */
const figureIn = (text: string, name: string): number =>
  Number(
    text
      .split('\n')
      .find((line) => line.startsWith(`${name} `))
      ?.slice(name.length),
  );

const metricsPortOf = (stderr: string): number => Number(/"event":"metrics","port":(\d+)/.exec(stderr)?.[1]);

describe('a node with --metrics', () => {
  it("exports IronRSM's real metrics: client requests, steps, view and sessions", async () => {
    const node = await bench.serve(await bench.cluster(1), 'a', '--metrics', '0', '--resp', '0');
    const port = metricsPortOf(node.stderr);
    const { createClient } = await import('redis');
    const client = createClient({ url: `redis://127.0.0.1:${/"resp":(\d+)/.exec(node.stderr)?.[1]}` });
    await client.connect();
    for (let i = 0; i < 5; i++) await client.incr('n');
    expect([await get(port, '/livez'), await get(port, '/readyz')]).toEqual([
      { status: 200, text: 'alive\n' },
      { status: 200, text: 'ready\n' },
    ]);
    const { text } = await get(port, '/metrics');
    const figure = (name: string): number => figureIn(text, name);
    expect(figure('ironkeel_ready')).toBe(1);
    expect(figure('ironkeel_leader')).toBe(1);
    expect(figure('ironkeel_view')).toBe(1);
    expect(figure('ironkeel_sessions')).toBe(1);
    // The opening of the session counts.
    expect(figure('ironkeel_requests_executed_total')).toBe(6);
    expect(figure('ironkeel_steps_total')).toBe(figure('ironkeel_steps_checked_total'));
    expect(figure('ironkeel_step_seconds_count')).toBe(figure('ironkeel_steps_total'));
    expect(figure('ironkeel_judge_seconds_bucket{le="+Inf"}')).toBe(figure('ironkeel_steps_total'));
    expect(figure('ironkeel_gateway_connections')).toBe(1);
    expect(figure('ironkeel_command_seconds_count')).toBe(figure('ironkeel_gateway_commands_total'));
    client.destroy();
  });

  it("exports the room that a service's idempotency keys have", async () => {
    const config = await bench.cluster(1, `system: ironrsm\napplication: ${import.meta.dirname}/../http/shop.mjs\n`);
    const port = metricsPortOf((await bench.serve(config, 'a', '--metrics', '0')).stderr);
    await bench.run('client', '--config', config, '--timeout', '60000', '--idempotency-key', 'k', 'buy', '1');
    const figures = async () => {
      const { text } = await get(port, '/metrics');
      const figure = (name: string): number => figureIn(text, `ironkeel_${name}`);
      const share = figure('idempotency_keys_quota_bytes') / figure('store_quota_bytes');
      return [figure('idempotency_keys'), figure('idempotency_keys_bytes') > 200, share];
    };
    await expect.poll(figures, { timeout: 60_000 }).toEqual([1, true, expect.closeTo(0.25)]);
  });

  it('exports the latency of etcd calls without a Redis gateway', async () => {
    const config = await bench.cluster(1, 'system: raft\napplication: etcd\n');
    const node = await bench.serve(config, 'a', '--metrics', '0', '--etcd', '0');
    const url = `http://127.0.0.1:${/"etcd":(\d+)/.exec(node.stderr)?.[1]}/v3/kv/range`;
    await (await fetch(url, { method: 'POST', body: JSON.stringify({ key: btoa('k') }) })).text();
    const { text } = await get(metricsPortOf(node.stderr), '/metrics');
    expect(text).toMatch(/^# HELP ironkeel_command_seconds .*etcd/m);
    expect(figureIn(text, 'ironkeel_command_seconds_count')).toBe(1);
  });

  it('answers and logs while a sync blocks its thread or hangs in the background, and then recovers', async () => {
    const [blocks, hangs] = [join(bench.folder, 'blocks'), join(bench.folder, 'hangs')];
    const hook = `const fs = require('node:fs');
      fs.fdatasyncSync = () => {
        while (fs.existsSync(${JSON.stringify(blocks)})) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      };
      const later = (done) => (fs.existsSync(${JSON.stringify(hangs)}) ? setTimeout(later, 20, done) : done(null));
      fs.fdatasync = (_, done) => process.nextTick(later, done);
      require('node:module').syncBuiltinESMExports();`;
    const env = { NODE_OPTIONS: `--require=${bench.file('hook.cjs', hook)}` };
    const flags = ['--node', 'a', '--data-dir', join(bench.folder, 'a'), '--metrics', '0'];
    const node = bench.startWith({ env }, ['serve', '--config', await bench.cluster(1), ...flags]);
    await node.printed('"event":"ready"');
    const port = metricsPortOf(node.stderr);
    const pendingSeconds = async () => figureIn((await get(port, '/metrics')).text, 'ironkeel_sync_pending_seconds');
    writeFileSync(blocks, '');
    await node.printed('"event":"diskStalled"');
    expect([(await get(port, '/livez')).status, (await get(port, '/readyz')).status]).toEqual([200, 503]);
    expect(await pendingSeconds()).toBeGreaterThanOrEqual(1);
    // After a slow sync, the next one runs in the background.
    writeFileSync(hangs, '');
    rmSync(blocks);
    await node.printed('"event":"slowSync"');
    const stalls = () => node.stderr.split('"event":"diskStalled"').length - 1;
    await expect.poll(stalls, { timeout: 60_000 }).toBe(2);
    expect(await pendingSeconds()).toBeGreaterThanOrEqual(1);
    rmSync(hangs);
    await expect.poll(pendingSeconds, { timeout: 60_000 }).toBeLessThan(1);
    expect((await get(port, '/readyz')).status).toBe(200);
    node.child.kill('SIGTERM');
    expect((await node.ended).code).toBe(0);
  });

  it("exports IronKV's ranges", async () => {
    const node = await bench.serve(await bench.cluster(1, 'system: ironkv\n'), 'a', '--metrics', '0');
    const { text } = await get(metricsPortOf(node.stderr), '/metrics');
    expect([figureIn(text, 'ironkeel_ranges_owned'), figureIn(text, 'ironkeel_ready')]).toEqual([1, 1]);
  });

  it('exports the generic node metrics for a system that defines none', async () => {
    const config = await bench.cluster(2, 'system: lock\n');
    const [lock] = await bench.serveAll(config, ['a', 'b'], '--metrics', '0');
    const port = metricsPortOf(lock?.stderr ?? '');
    expect(await get(port, '/readyz')).toEqual({ status: 200, text: 'ready\n' });
    const ofLock = await get(port, '/metrics');
    expect(ofLock.text).toContain('ironkeel_info{version="0.10.0",cluster="test",system="lock",node="a"} 1');
    expect(figureIn(ofLock.text, 'ironkeel_steps_total')).toBeGreaterThan(0);
  });

  it('is live but not ready while it waits for peers, and names them', async () => {
    const node = bench.startNode(await bench.cluster(3), 'a', '--metrics', '0');
    await node.printed('"event":"metrics"');
    const port = metricsPortOf(node.stderr);
    expect((await get(port, '/livez')).status).toBe(200);
    expect(await get(port, '/readyz')).toEqual({
      status: 503,
      text: 'the cluster bootstraps once all its nodes are running: waiting for b, c\n',
    });
    expect((await get(port, '/metrics')).text).toContain('\nironkeel_ready 0\n');
    expect((await get(port, '/')).status).toBe(404);
    const posted = await fetch(`http://127.0.0.1:${port}/metrics`, { method: 'POST', body: 'x' });
    expect(posted.status).toBe(405);
  });

  it('listens on a public address without any other flag', async () => {
    const node = await bench.serve(await bench.cluster(1), 'a', '--metrics', '0.0.0.0:0');
    expect((await get(Number(/"metrics","port":(\d+)/.exec(node.stderr)?.[1]), '/livez')).status).toBe(200);
    expect(node.stderr).not.toContain('"event":"trustNetwork"');
  });

  it.each(['nonsense', '70000'])('refuses the address %s in one sentence', async (address) => {
    const flags = ['serve', '--config', await bench.cluster(1), '--node', 'a', '--in-memory', '--metrics'];
    const { code, stderr } = await bench.run(...flags, address);
    expect([code, stderr]).toEqual([
      2,
      `ironkeel: --metrics takes PORT, HOST:PORT or [IPV6]:PORT, not "${address}".\n`,
    ]);
  });
});

describe('a node that gets SIGTERM', () => {
  it('answers the accepted commands, closes the connections, and exits with 0', async () => {
    const node = await bench.serve(await bench.cluster(1), 'a', '--resp', '0');
    const { RawClient, command } = await import('../redis/raw-client.js');
    const client = new RawClient(Number(/"resp":(\d+)/.exec(node.stderr)?.[1]));
    const count = 500;
    client.socket.write(command('INCR', 'n').repeat(count));
    // The first answer is there: the others are under way.
    expect(await client.line()).toBe(':1');
    node.child.kill('SIGTERM');
    const answers = (await client.rest()).split('\r\n').slice(0, -1);
    const executed = answers.filter((line) => line.startsWith(':'));
    expect(executed).toEqual(executed.map((_, i) => `:${i + 2}`));
    // What came too late was told so, and nothing was executed behind it.
    for (const late of answers.slice(executed.length)) expect(late).toMatch(/^-LOADING this node is shutting down/);
    if (client.socket.destroyed === false) await once(client.socket, 'close');
    const { code, stderr } = await node.ended;
    expect(code).toBe(0);
    // A timer logs the quota and the stages of the version switch, so they have no fixed place.
    const events = logLines(stderr).map(({ event }) => String(event));
    expect(events.filter((event) => !/^(version|quota)/.test(event))).toEqual([
      'access',
      'ready',
      'stopping',
      'stopped',
    ]);
  });
});
