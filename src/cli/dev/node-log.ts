/** Decides which news of the nodes reach the log of `ironkeel dev`. Their own logs keep every event. */
import type { EventName, NodeEvent } from '../../tools/status/events.js';
import { type DevLog, eventText } from './log.js';
import type { NodeNews } from './node-hook.js';
import { Repeats } from './repeats.js';

/** The command reports these itself, or they follow from its flags. */
const reportedElsewhere: ReadonlySet<EventName> = new Set(['stopped', 'codeChanged', 'serviceBlocked', 'unlocked']);

/** While the nodes start or stop, other warnings only say that they miss each other. */
const aboutCode: ReadonlySet<EventName> = new Set([
  'codeUnchecked',
  'hostThrew',
  'monitorWarning',
  'noRestore',
  'requestAborted',
  'requestFailed',
  'runtimeWarning',
  'specWarning',
  'violation',
]);

const goodNews: ReadonlySet<EventName> = new Set(['leader', 'peerBack', 'quorumBack', 'quotaFreed']);

export interface NodeLogState {
  /** Whether the command is starting or stopping the nodes. */
  readonly isChanging: boolean;
  /** Whether every node runs, and reaches the others. */
  readonly isWhole: boolean;
  readonly isReplicated: boolean;
  /** Whether only the leader runs the code, so that no other node prints the same lines. */
  readonly isRunOnce: boolean;
}

export class NodeLog {
  readonly #log: DevLog;
  #repeats = new Repeats();

  constructor(log: DevLog) {
    this.#log = log;
  }

  /** Call it when new processes start, which have printed nothing. */
  restart(): void {
    this.#repeats = new Repeats();
  }

  add(
    node: string,
    news: Exclude<NodeNews, { tag: 'edited' }>,
    { isChanging, isWhole, isReplicated, isRunOnce }: NodeLogState,
  ): void {
    const nowMs = performance.now();
    const isNew = (text: string): boolean => this.#repeats.isNew(node, text, nowMs);
    if (!isWhole || (news.tag === 'event' && news.event.event === 'peerBack')) this.#repeats.hold(nowMs);
    if (news.tag === 'output') {
      for (const text of news.texts)
        if (!isReplicated || isRunOnce || isNew(text))
          this.#log.print(isReplicated ? 'log' : node, this.#log.plain(text));
    } else if (this.#isShown(news.event, isChanging)) {
      const { level } = news.event;
      const text = this.#log.explained(eventText(news.event));
      if (isNew(text)) this.#log.print(node, text, level === 'info' ? 'plain' : level);
    }
  }

  #isShown({ event, level }: NodeEvent, isChanging: boolean): boolean {
    if (aboutCode.has(event)) return true;
    return !isChanging && !reportedElsewhere.has(event) && (level !== 'info' || goodNews.has(event));
  }
}
