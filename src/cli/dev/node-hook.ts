/**
 * Preloaded (`node --import`) into the nodes of `ironkeel dev`. It holds `ironkeel serve` back until the parent names a
 * build, and then passes on the node's events and its user's output.
 */
import { once } from 'node:events';
import { nodeEvents } from '../../cluster/server/process-log.js';
import type { NodeEvent } from '../../tools/status/events.js';
import { captureStepOutput } from './user-output.js';
import { warmUp } from './warm-up.js';

/** The parent's first message. */
export interface StartOrder {
  /** Further flags of `serve`. */
  readonly flags: readonly string[];
  readonly isSpec: boolean;
}

export type NodeNews =
  { readonly tag: 'event'; readonly event: NodeEvent } | { readonly tag: 'output'; readonly texts: readonly string[] };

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
captureStepOutput(
  () => hasRecovered,
  (texts) => report({ tag: 'output', texts }),
);
nodeEvents.subscribe((_, event) => {
  report({ tag: 'event', event });
  if (event.event === 'ready') saveModules();
  // Until this event, the node only loads the code, samples it and replays its WAL. From now on, it stops by itself.
  if (event.event !== 'access') return;
  hasRecovered = true;
  process.off('disconnect', exit);
});
