/** `ironkeel view`: a trace or a history in the browser. */
import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { Command } from 'commander';
import { modelNames } from '../../checks/linearizability/index.js';
import { systemHelp } from '../../cluster/registry/systems.js';
import { exitCodes, UsageError, wholeFlag } from '../../platform/outcome.js';
import { printable } from '../../platform/text/printable.js';
import { htmlReply, jsonReply, type Routes, textReply } from '../../web/server.js';
import { matcherOf } from '../../web/step-search.js';
import { exportedViewer, servedViewer, type Viewable, wholeLengthMax } from '../../web/viewer-page.js';
import { lastDefault, type OpenOptions, openViewable } from '../viewer/open.js';
import { interrupted, listen, type WebFlags, withWebFlags } from '../web-port.js';
import { writeText } from './counterexamples/counterexample-file.js';

interface ViewFlags extends OpenOptions, WebFlags {
  readonly out?: string;
}

const warn = (sentences: readonly string[]): void => {
  for (const sentence of sentences) process.stderr.write(`ironkeel: ${printable(sentence)}\n`);
};

const routesOf = (viewable: Viewable): Routes => ({
  'GET /': () => htmlReply(servedViewer(viewable)),
  'GET /step': (query) => {
    const detail = viewable.detail?.(Number(query.get('at') ?? Number.NaN), wholeLengthMax);
    return detail === undefined ? textReply(404, 'There is no such step.') : jsonReply(detail);
  },
  'GET /search': (query) => {
    const matches = matcherOf(query.get('text') ?? '');
    const steps = viewable.view.tag === 'trace' ? [...viewable.view.steps.lane.keys()] : [];
    return jsonReply(steps.filter((at) => matches(viewable.searchText?.(at) ?? '')));
  },
});

/** A file with an injected bug is served by a child process, which must not outlive the command that started it. */
const endWithParent = (): void => {
  const parent = process.ppid;
  setInterval(() => process.ppid === parent || process.exit(exitCodes.interrupted), 500).unref();
};

const view = async (paths: readonly string[], flags: ViewFlags): Promise<void> => {
  const missing = paths.find((path) => !existsSync(path));
  if (missing !== undefined) throw new UsageError(`${missing}: there is no such file.`);
  if (process.env.IRONKEEL_PLANT !== undefined && flags.out === undefined) endWithParent();
  const viewable = await openViewable(paths, flags).catch((error: unknown): Viewable => {
    if (!(error instanceof UsageError) || flags.out !== undefined) throw error;
    return { view: { tag: 'problem', source: basename(paths[0] as string), sentences: error.sentences } };
  });
  const shown = viewable.view;
  warn(shown.tag === 'problem' ? shown.sentences : shown.heading.notes);
  if (flags.out !== undefined) return writeText(flags.out, exportedViewer(viewable));
  // A trace holds keys and values, and other users of this machine can reach its loopback ports.
  const server = await listen(flags, { isPrivate: true, routes: routesOf(viewable) });
  const stopped = interrupted();
  process.stdout.write(`Open ${server.url}\nPress Ctrl-C to stop.\n`);
  await stopped;
  await server.close();
  process.exitCode = shown.tag === 'problem' ? exitCodes.usage : exitCodes.interrupted;
};

/** Adds `view` to the command line. */
export const registerView = (program: Command): void => {
  const command = program
    .command('view')
    .description(
      'Show a trace or a history in the browser. Opens a counterexample, a node trace, journals, an ITF trace of a model checker, or a client history.',
    )
    .argument('<file...>', 'one file, or the journals of one cluster, or directories that contain them')
    .option('--out <file>', 'write a self-contained HTML page instead of serving one')
    .option('--system <module>', systemHelp)
    .option('--recorded', 'show the steps of a counterexample as the file records them, without executing them')
    .option(
      '--last <n>',
      'of journals, keep this many steps and packets from the end',
      wholeFlag('--last', 1),
      lastDefault,
    )
    .option('--model <name>', `data type of a history: ${modelNames.join(', ')}`)
    .option('--initial <value>', 'the value with which the objects of a history start, as for lincheck')
    .option('--keyed', 'read each Jepsen value as [key value] (default: detected)')
    .option('--no-keyed', 'read two-element vectors as plain values');
  withWebFlags(command).action(view);
};
