/** What a mapping macro can promise beyond its resource. The keys are the names in `deployment.accept`. */

export const catalog = {
  'global-fifo': 'keeps one order for all senders, but the mailbox keeps only the order of each sending node',
  fifo: 'keeps messages in order, but this mailbox may reorder them',
  'no-loss': 'never loses a message, but this mailbox may',
  'blocking-send': "makes a send wait for the receiver's state, which the sending node cannot see",
  'opaque-macro': 'looks into messages, so its promises about order and loss are unknown',
  'exact-length': 'counts every message that was sent, but a node counts only those that have arrived',
  'perfect-detector': 'never suspects a running process, but a timeout can',
  'instant-detection': 'reports a crash at once, but the detector reports it only after its timeout',
  'perfect-leader': 'gives all processes the same leader, but nodes that suspect different nodes disagree',
  'exact-timer': 'restricts when the timer expires, but on a node it can expire at any point',
  'single-copy': 'is one variable in the spec, but each node has a copy of its own',
} as const;

export type AssumptionName = keyof typeof catalog;

export const assumptionNames = Object.keys(catalog) as AssumptionName[];
