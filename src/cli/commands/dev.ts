/** `ironkeel dev`: runs a whole cluster on this machine, and reloads it whenever its code is saved. */
import type { Command } from 'commander';
import { originsIn } from '../../cluster/server/http-port.js';
import { runHelp, runnerOf } from '../../cluster/server/run-flag.js';
import { type GatewayAddress, gatewayAddressOf } from '../../network/ports/address.js';
import { UsageError, wholeFlag } from '../../platform/outcome.js';
import { isLoopback } from '../../spec/endpoint.js';
import type { DevFlags } from '../dev/run-dev.js';
import { withWebFlags } from '../web-port.js';

/** Leaves room for the ports of the other nodes. */
const firstPortMax = 65_500;

const gatewayFlag =
  (flag: string) =>
  (text: string): readonly GatewayAddress[] =>
    text.split(',').map((word) => {
      const address = gatewayAddressOf(word);
      if (address !== undefined && address.port > 0 && isLoopback(address.host)) return address;
      throw new UsageError(
        `${flag} takes a port on loopback from 1 to 65535, or several with commas between them, not "${text}".`,
      );
    });

const gatewayHelp = 'on this loopback port of the first node; PORT,PORT,... also on the next nodes';

/** Adds `dev` to the command line. */
export const registerDev = (program: Command): void => {
  const command = program
    .command('dev')
    .description(
      'Run a cluster on this machine, and reload it on every save. It needs no init, prints one log, serves a dashboard, and keeps its data in .ironkeel.',
    )
    .argument(
      '[file]',
      'cluster configuration, module of a service or a system, or PlusCal spec (default: cluster.yaml)',
    )
    .option(
      '--port <n>',
      'UDP port of the first node; the others get the next ones (default: as configured, or 7501)',
      wholeFlag('--port', 1, firstPortMax),
    )
    .option('--resp <ports>', `serve the Redis protocol ${gatewayHelp}`, gatewayFlag('--resp'))
    .option('--etcd <ports>', `serve etcd's v3 API ${gatewayHelp}`, gatewayFlag('--etcd'))
    .option(
      '--http <ports>',
      `serve a service over HTTP ${gatewayHelp} (default: each node's own port number)`,
      gatewayFlag('--http'),
    )
    .option('--http-origin <origins>', 'allow the web pages of these comma-separated origins', originsIn)
    .option('--run <who>', runHelp, (text) => runnerOf(text))
    .option('--reset', 'delete the data of the last run first')
    .option('--key <file>', 'secret key of the dashboard and its form, if the cluster uses keys');
  withWebFlags(command).action(async (file: string | undefined, flags: DevFlags) => {
    process.exitCode = await (await import('../dev/run-dev.js')).runDev(file, flags);
  });
};
