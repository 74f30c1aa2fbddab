/** Both kinds of socket on a real kernel, in a private network namespace whose neighbors never answer ARP. */
import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';

const unshare = [...(process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']), '--net'];
const subnet = `ip link set lo up; ip link add near up type veth peer name far; ip link set far up
  ip addr add 10.78.0.1/16 dev near`;
const isOffered = spawnSync('unshare', [...unshare, 'sh', '-ec', subnet]).status === 0;

const built = (name: string): string => new URL(`../../dist/src/network/${name}.js`, import.meta.url).href;

/** Sends a full queue to more machines than the buffer has room for, and returns the share of it that is in use. */
const backlogShare = (kind: string, isLimited: boolean): number => {
  const program = `
    import { sendBacklogOf } from '${built('send-backlog')}';
    import { SilentMachines } from '${built('silent-machines')}';
    import { bindSocket, Sockets } from '${built('sockets')}';
    if (!${isLimited}) SilentMachines.prototype.admits = () => true;
    const { right: bound } = await bindSocket({ address: '10.78.0.1', port: 7000 });
    const ignore = () => {};
    const sockets = new Sockets([bound], { nowMs: () => 0, onMessage: ignore, onError: ignore, onSent: ignore });
    const machines = Math.ceil(sendBacklogOf(bound.socket.socket).bufferBytes / 212992) + 2;
    for (let round = 0; round < 120; round++)
      for (let i = 0; i < machines; i++) sockets.send(Buffer.alloc(1200), 7000, '10.78.' + (1 + (i >> 7)) + '.' + (i & 127));
    const { queuedBytes, bufferBytes } = sendBacklogOf(bound.socket.socket);
    console.log(queuedBytes / bufferBytes);
    process.exit();`;
  const node = [process.execPath, '--input-type=module', '-e', program];
  const env = { PATH: process.env.PATH, IRONKEEL_SOCKET: kind };
  const words = [...unshare, 'sh', '-ec', `${subnet}; exec "$@"`, 'sh', ...node];
  const { stdout, stderr } = spawnSync('unshare', words, { env, encoding: 'utf8', timeout: 60_000 });
  expect(stderr).toBe('');
  return Number.parseFloat(stdout);
};

describe.runIf(isOffered).each(['direct', 'node'])('the %s socket', (kind) => {
  it('keeps most of its send buffer free while many machines are unplugged', () => {
    expect(backlogShare(kind, true)).toBeLessThan(0.5);
  });

  it('would fill that buffer without its limit', () => {
    expect(backlogShare(kind, false)).toBeGreaterThan(0.99);
  });
});
