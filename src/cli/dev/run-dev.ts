/** Puts the parts of `ironkeel dev` together, and runs them until a signal or a key stops them. */
import { relative } from 'node:path';
import type { Runner } from '../../define/define-system.js';
import { type ExitCode, exitCodes, UsageError } from '../../platform/outcome.js';
import { shellWord } from '../../platform/text/quote.js';
import { joinAddress } from '../../spec/endpoint.js';
import { onInterrupt } from '../output/interrupt.js';
import { listen, type WebFlags } from '../web-port.js';
import { type Build, type BuildSettings, Builds } from './builds.js';
import { DevDashboard } from './dev-dashboard.js';
import { DevNodes, type Gateways } from './dev-nodes.js';
import { DevLog } from './log.js';
import { type Project, projectIn } from './project.js';
import { Scratch } from './scratch.js';
import { Session } from './session.js';
import { readSources, type Sources, watchSources } from './sources.js';
import { onLauncherGone, readKeys } from './terminal.js';
import { Workspace } from './workspace.js';

export interface DevFlags extends WebFlags, BuildSettings, Gateways {
  readonly reset?: boolean;
  readonly run?: Runner;
}

const gatewayLabels = { resp: 'Redis', etcd: 'etcd' } as const;

/** How to reach the cluster. */
const introduction = (build: Build, nodes: DevNodes, config: string, url: string): string => {
  const [request] = build.requests;
  const call = request === undefined ? 'status' : [request.name, ...request.args].join(' ');
  const gateways = build.nodes.flatMap(({ id }, i) =>
    nodes
      .gatewaysOf(i)
      .flatMap(([name, { host, port }]) =>
        name === 'http' ? [] : [[gatewayLabels[name], `${joinAddress(host, port)} on node ${id}`]],
      ),
  );
  const [, http] = nodes.gatewaysOf(0).find(([name]) => name === 'http') ?? [];
  const rows = [
    ['Nodes', build.nodes.map(({ id, address }) => `${id} ${address}`).join(', ')],
    ...gateways,
    ['Client', `npx ironkeel client --config ${shellWord(relative('.', config))} ${call}`],
    ['Dashboard', url],
    ...(http ? [['HTTP', `curl http://${joinAddress(http.host, http.port)}${build.sampleCall}`]] : []),
    ['Press', 'r to delete the data, q or Ctrl-C to stop'],
  ];
  return rows.map(([name = '', text]) => `${name.padEnd(10)} ${text}`).join('\n');
};

/** Resolves to the exit code, once the user has asked to stop. */
const stopRequested = (): PromiseWithResolvers<ExitCode> => {
  const stopped = Promise.withResolvers<ExitCode>();
  onInterrupt(() => stopped.resolve(exitCodes.interrupted));
  for (const signal of ['SIGTERM', 'SIGHUP']) process.once(signal, () => stopped.resolve(exitCodes.ok));
  process.stdout.on('error', () => stopped.resolve(exitCodes.ok));
  onLauncherGone(() => stopped.resolve(exitCodes.ok));
  return stopped;
};

const develop = async (
  project: Project,
  sources: Sources,
  flags: DevFlags,
  workspace: Workspace,
  scratch: Scratch,
): Promise<ExitCode> => {
  const log = new DevLog(scratch.directory, (text) => process.stdout.write(text));
  const nodes = new DevNodes({ workspace, scratch, gateways: flags, run: flags.run, log });
  const builds = new Builds(project, flags, scratch, (text) => log.print('log', log.plain(text)));
  let introduced: string | undefined;
  const onServing = async (build: Build): Promise<void> => {
    const config = session.clientConfigOf(build);
    const place = JSON.stringify(build.nodes);
    if (introduced === undefined) await dashboard.start();
    if (introduced !== place) log.print('dev', introduction(build, nodes, config, server.url));
    introduced = place;
  };
  const session = new Session({ entry: project.entry, workspace, builds, nodes, log, onServing });
  const dashboard = new DevDashboard(session, nodes);
  // The page shows stored data, and its form changes it.
  const server = await listen(flags, { isPrivate: true, routes: dashboard.routes(project.name) });
  const stopped = stopRequested();
  void stopped.promise.then(() => session.stop());
  const stopKeys = readKeys((key) => (key === 'q' ? stopped.resolve(exitCodes.ok) : session.press(key)));
  const stopWatching = watchSources(project.entry, sources, builds.loadedFiles, (saved) => session.save(saved));
  try {
    log.print('dev', `Starting ${log.plain(project.entry)}. Its data is in ${log.plain(workspace.directory)}.`);
    const isUndone = await workspace.undoUnfinishedReset();
    if (flags.reset === true) workspace.reset();
    else if (isUndone) log.print('dev', 'The last reset did not finish, so the data was kept.');
    session.save(sources);
    await session.run();
    return await stopped.promise;
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(...error.sentences.map((one) => log.explained(one))) : error;
  } finally {
    stopKeys();
    stopWatching();
    await Promise.all([server.close(), dashboard.close()]);
  }
};

const firstSources = (entry: string): Sources => {
  try {
    return readSources(entry);
  } catch (error) {
    throw new UsageError(`${entry} or a file that it names cannot be read: ${(error as Error).message}.`);
  }
};

/** Throws a `UsageError`. */
export const runDev = async (file: string | undefined, flags: DevFlags): Promise<ExitCode> => {
  const project = projectIn(file);
  const sources = firstSources(project.entry);
  const workspace = new Workspace(project.name);
  const scratch = new Scratch();
  try {
    return await develop(project, sources, flags, workspace, scratch);
  } finally {
    await scratch.close();
    workspace.close();
  }
};
