/** Keeps the unit and system tiers honest: a test in them that opens a socket or starts a process fails. */
import childProcess from 'node:child_process';
import { Socket as UdpSocket } from 'node:dgram';
import { syncBuiltinESMExports } from 'node:module';
import { Server, Socket } from 'node:net';

const forbid = (owner: object, method: string, action: string): void => {
  Reflect.set(owner, method, () => {
    throw new Error(`A unit or system test must not ${action}. Name its file *.integration.test.ts.`);
  });
};

// The direct socket makes its own system calls and would bypass node:dgram.
process.env.IRONKEEL_SOCKET = 'node';

forbid(UdpSocket.prototype, 'bind', 'open a socket');
forbid(Server.prototype, 'listen', 'open a socket');
forbid(Socket.prototype, 'connect', 'open a socket');
// Every asynchronous way to start a process ends in this method.
const { prototype } = childProcess.ChildProcess;
const spawn = Reflect.get(prototype, 'spawn');
forbid(prototype, 'spawn', 'start a process');
const refuse = Reflect.get(prototype, 'spawn');
// The prover's solver only computes, and system tests prove the systems' modules.
Reflect.set(prototype, 'spawn', function (this: object, options: { readonly args: readonly string[] }) {
  return (options.args.some((arg) => /solver[\\/](z3|watchdog)-main\.js$/.test(arg)) ? spawn : refuse).call(
    this,
    options,
  );
});
for (const method of ['spawnSync', 'execSync', 'execFileSync']) forbid(childProcess, method, 'start a process');
syncBuiltinESMExports();
