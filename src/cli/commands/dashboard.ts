/** `ironkeel dashboard`: a live, read-only page for any cluster. */
import type { Command } from 'commander';
import { openMonitor } from '../../cluster/registry/tool-context.js';
import { exitCodes } from '../../platform/outcome.js';
import { type ClientClusterFlags, keyFlag, loadAsClient } from '../client-flags.js';
import { Feed } from '../dashboard/feed.js';
import { dashboardRoutes } from '../dashboard/routes.js';
import { interrupted, listen, type WebFlags, withWebFlags } from '../web-port.js';

const dashboard = async (flags: ClientClusterFlags & WebFlags): Promise<void> => {
  const loaded = await loadAsClient(flags);
  const { config } = loaded;
  const feed = await Feed.start(await openMonitor(loaded, { userData: true }));
  try {
    const routes = dashboardRoutes(config.cluster, () => ({ clusters: [feed.panel], problem: feed.problem }));
    // The page shows what this command's key may read, which other users of this machine may not.
    const server = await listen(flags, { isPrivate: config.keys !== undefined, routes });
    const stopped = interrupted();
    process.stdout.write(`Open ${server.url}\nPress Ctrl-C to stop.\n`);
    await stopped;
    await server.close();
    process.exitCode = exitCodes.interrupted;
  } finally {
    await feed.close();
  }
};

/** Adds `dashboard` to the command line. */
export const registerDashboard = (program: Command): void => {
  const command = program
    .command('dashboard')
    .description("Show a running cluster in the browser. The page is read-only, and uses the nodes' UDP ports.")
    .requiredOption('--config <file>', 'cluster configuration file (YAML)')
    .option(...keyFlag);
  withWebFlags(command).action(dashboard);
};
