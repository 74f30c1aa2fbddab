/** Part of the first release's lock, copied as a user's system. */
import type { EndPoint, Service } from 'ironkeel';
import { type Check, holds, O, violated } from 'ironkeel';
import type { LockMessage } from './messages.js';

export interface LockSpec {
  readonly history: readonly EndPoint[];
}

export interface Grant {
  readonly holder: EndPoint;
}

export const lockService = (nodes: readonly EndPoint[]): Service<LockSpec, Grant, LockMessage> => ({
  name: 'lock',
  init: { history: nodes.slice(0, 1) },
  next: ({ history }, { holder }) => (nodes.includes(holder) ? O.some({ history: [...history, holder] }) : O.none),
  justifies: ({ history }, { source, message }) => {
    if (!nodes.includes(source)) return holds;
    switch (message.tag) {
      case 'locked':
        return held(history, source, message.epoch);
      case 'status':
        return message.epoch === 0 && !message.holds ? holds : held(history, source, message.epoch);
      default:
        return holds;
    }
  },
  asked: () => holds,
});

const held = (history: readonly EndPoint[], node: EndPoint, epoch: number): Check => {
  if (epoch >= 1 && epoch <= history.length && history[epoch - 1] === node) return holds;
  const holder = history[epoch - 1] ?? 'nobody yet';
  return violated('LOCKED_UNJUSTIFIED', 'a node names only epochs in which it was the holder', { node, epoch, holder });
};
