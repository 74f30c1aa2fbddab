/**
 * Preloaded (`node --import`) into the nodes of `ironkeel dev`. It holds `ironkeel serve` back until the parent names a
 * build, and then passes on the node's events and its user's output.
 */
import { once } from 'node:events';
import { nodeEvents } from '../../cluster/server/process-log.js';
import type { NodeEvent } from '../../tools/status/events.js';
import { hasTakenOver, loadEdit } from './live-edit.js';
import { captureStepOutput } from './user-output.js';
import { warmUp } from './warm-up.js';

/** The parent's first message. */
export interface StartOrder {
  /** Further flags of `serve`. */
  readonly flags: readonly string[];
  readonly isSpec: boolean;
}

/** A later message: the place of the edited service. */
export interface EditOrder {
  readonly edited: string;
}

export type NodeNews =
  | { readonly tag: 'event'; readonly event: NodeEvent }
  | { readonly tag: 'output'; readonly texts: readonly string[] }
  | { readonly tag: 'edited'; readonly isServing: boolean };

const send = process.send?.bind(process);
const report = (news: NodeNews): void => void send?.(news, undefined, undefined, () => undefined);

const exit = (): never => process.exit();
process.once('disconnect', exit);
const ordered = once(process, 'message');
const saveModules = await warmUp(new URL(import.meta.url).searchParams.get('directory') as string, 'node');
const [{ flags, isSpec }] = (await ordered) as [StartOrder];
process.argv.push(...flags);
if (isSpec) (await import('../../tla/mpcal/versions.js')).allowSpecEdits();

let hasRecovered = false;
let isLoading = false;
captureStepOutput(
  () => hasRecovered && !isLoading,
  (texts) => report({ tag: 'output', texts }),
);
nodeEvents.subscribe((_, event) => {
  report({ tag: 'event', event });
  if (event.event === 'ready') saveModules();
  // Until this event, the node only loads the code and replays its WAL. From now on, it stops by itself.
  if (event.event !== 'access') return;
  hasRecovered = true;
  process.off('disconnect', exit);
});
process.on('message', async ({ edited }: Partial<EditOrder>) => {
  if (edited === undefined) return;
  // The build's process has shown what the modules print while they load.
  isLoading = true;
  const fits = await loadEdit(edited).catch(() => false);
  isLoading = false;
  report({ tag: 'edited', isServing: fits && (await hasTakenOver()) });
});
