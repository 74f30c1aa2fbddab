/** Requires that a failed owner costs only its own keys (docs/redis.md, "Unavailable keys on IronKV"). */
import type { RespOrder } from '../../../redis/sharded/shards.js';
import { type Connection, type ScriptParts, scriptedGateway } from './scripted-gateway.js';

/** The owner of the keys with `prefix`, and a switch for its links. */
export interface Victim {
  readonly prefix: string;
  readonly setDown: (isDown: boolean) => void;
}

/** A new gateway expects 64 KiB for each GET, so this many fill its gate. */
const waitingConnections = 40;

/** A gateway refuses commands after five seconds. `prompt` is shorter, so a client that waits for that is late. */
const withinMs = { prompt: 3000, refusal: 9000, recovery: 20_000 };
const pauseMs = 250;
const refused = '-CLUSTERDOWN';

/** Takes `victim` down and brings it back. Reports each reply that is late or wrong. */
export const checkOutage = async (parts: ScriptParts, order: RespOrder, victim: Victim): Promise<void> => {
  const { loop, prefixes, fail } = parts;
  const [lost, healthy] = [victim.prefix, prefixes.find((prefix) => prefix !== victim.prefix)];
  const pause = (): Promise<void> => new Promise((resolve) => loop.setTimeout(resolve, pauseMs));
  const expect = async (who: string, send: Connection, ms: number, wanted: Record<string, string>): Promise<void> => {
    const found = (await send(Object.keys(wanted), ms)).map((reply) => String(reply).split(' ')[0]).join(', ');
    const expected = Object.values(wanted).join(', ');
    if (found !== expected) fail(`${who} in ${order} order: [${found}] within ${ms} ms, instead of [${expected}]`);
  };
  const connect = scriptedGateway(parts, order);
  const shared = connect();
  const served = { [`get ${healthy}`]: '$old', [`set ${healthy}1 new`]: '+OK' };
  await expect('a write before an outage', shared, withinMs.recovery, {
    [`set ${lost} old`]: '+OK',
    [`set ${healthy} old`]: '+OK',
  });

  victim.setDown(true);
  const waiting = Array.from({ length: waitingConnections }, () => connect()([`get ${lost}`], withinMs.refusal));
  await pause();
  await Promise.all([
    expect('another connection in an outage', connect(), withinMs.prompt, served),
    expect('a shared connection in an outage', shared, withinMs.refusal, { [`get ${lost}`]: refused, ...served }),
    ...waiting,
  ]);
  const writes = { [`set ${lost} new`]: refused, [`mget ${healthy} ${lost}`]: refused };
  await expect('a shared connection late in an outage', shared, withinMs.prompt, { ...writes, ...served });

  victim.setDown(false);
  const reader = connect();
  const untilMs = loop.nowMs() + withinMs.recovery;
  while (loop.nowMs() < untilMs && String(await reader([`get ${lost}`], withinMs.recovery)).startsWith(refused))
    await pause();
  await expect('a read after an outage', reader, withinMs.prompt, { [`get ${lost}`]: '$old' });
};
