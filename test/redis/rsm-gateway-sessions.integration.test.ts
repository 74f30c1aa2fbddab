/** What connections to a gateway before IronRSM notice of how sessions end: nothing. */
import { afterEach, describe, expect, it } from 'vitest';
import { openClientSocket } from '../../src/client/session-port.js';
import { E } from '../../src/spec/prelude.js';
import { rsmCodec } from '../../systems/ironrsm/shared/messages.js';
import { clusterName } from '../ironrsm/loopback-replicas.js';
import { command, type RawClient } from './raw-client.js';
import { client, startGateways, stopGateways } from './rsm-gateways.js';
import { incrementAfterReads } from './rsm-idle-connections.js';

afterEach(stopGateways);

const increment = (raw: RawClient, count: number): Promise<void> => raw.says(command('INCR', 'n'), `:${count}\r\n`);

describe('sessions of an IronRSM gateway', () => {
  it('stay alive if connections read heavily and then go idle', () => incrementAfterReads(40, 1 << 20));

  it('serve more connections than the cluster has room for sessions', async () => {
    const sessionsMax = 8;
    const { ports } = await startGateways(1, { sessionsMax });
    const connections = Array.from({ length: 2 * sessionsMax }, () => client(ports[0] ?? 0));
    let count = 0;
    for (let round = 0; round < 3; round++) for (const each of connections) await increment(each, ++count);
  });

  it('live on while another client opens sessions without end', async () => {
    const sessionsMax = 4;
    const { cluster, ports } = await startGateways(1, { sessionsMax, sessionIdleMs: 600_000 });
    const replica = cluster.configuration.replicas[0];
    const opened = await openClientSocket('ironrsm', rsmCodec, { cluster: clusterName });
    if (E.isLeft(opened) || replica === undefined) throw new Error('no socket');
    const stranger = opened.right;
    const raw = client(ports[0] ?? 0);
    await increment(raw, 1);
    const { executor } = cluster.leader().host;
    const [session] = executor.sessions.live.keys();
    const rounds = 5 * sessionsMax;
    for (let token = 1; token <= rounds; token++) {
      const before = executor.opsComplete;
      stranger.send(replica, rsmCodec.encode({ tag: 'open', token, ordered: false, opener: '' }));
      stranger.flush();
      await expect.poll(() => executor.opsComplete, { interval: 1, timeout: 30_000 }).toBeGreaterThan(before);
      await increment(raw, token + 1);
    }
    await stranger.close();
    expect(executor.sessions.live.size).toBe(sessionsMax);
    expect(executor.sessions.live.get(session ?? -1)).toMatchObject({ high: rounds + 1 });
  });
});
