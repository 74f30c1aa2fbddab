/**
 * Senders retransmit a greeting over a lossy network until it is acknowledged. Eventual delivery needs strong fairness:
 * if every copy is lost, delivery is enabled infinitely often, but never continuously.
 */
import {
  type ActionModel,
  always,
  eventuallyAlways,
  type Multiset,
  multisetOf,
  type NetworkAction,
  networkActions,
  networkAfter,
  sometimes,
  symmetrySets,
  withItems,
} from 'ironkeel/checks';

const senders = ['ann', 'bob', 'cem'];

interface Message {
  readonly kind: 'greeting' | 'ack';
  readonly sender: string;
}

interface Channel {
  /** For each sender: whether the receiver has its greeting, and whether the sender has the acknowledgment. */
  readonly heard: Readonly<Record<string, boolean>>;
  readonly acked: Readonly<Record<string, boolean>>;
  readonly network: Multiset<Message>;
}

type Action = NetworkAction<Message> | { readonly tag: 'send'; readonly sender: string };

const next = (s: Channel, action: Action): Channel | undefined => {
  if (action.tag === 'send') {
    const { sender } = action;
    // The timeout is longer than any network delay, so a sender never retransmits while a packet is in flight.
    if (s.acked[sender] || s.network.multiset.some((message) => message.sender === sender)) return undefined;
    return { ...s, network: withItems(s.network, { kind: 'greeting', sender }) };
  }
  const network = networkAfter(s.network, action);
  if (action.tag === 'lose') return { ...s, network };
  const { kind, sender } = action.message;
  if (kind === 'ack') return { ...s, network, acked: { ...s.acked, [sender]: true } };
  return { ...s, network: withItems(network, { kind: 'ack', sender }), heard: { ...s.heard, [sender]: true } };
};

const nobody = Object.fromEntries(senders.map((sender) => [sender, false]));
const allAreAcked = ({ acked }: Channel): boolean => senders.every((sender) => acked[sender]);

/** Change `'strong'` to `'weak'` to see a counterexample in which a packet is lost forever. */
export const lossyChannel: ActionModel<Channel, Action> = {
  name: 'lossy channel',
  init: () => [{ heard: nobody, acked: nobody, network: multisetOf() }],
  actions: ({ network }) => [
    ...senders.map((sender): Action => ({ tag: 'send', sender })),
    ...networkActions(network, ['lose']),
  ],
  next,
  fair: ({ tag }) => (tag === 'deliver' ? 'strong' : tag === 'send'),
  canonical: symmetrySets(senders),
  properties: [
    always('only received greetings are acked', ({ heard, acked }) =>
      senders.every((sender) => heard[sender] || !acked[sender]),
    ),
    sometimes('all are acked', allAreAcked),
    eventuallyAlways('in the end all are acked', allAreAcked),
  ],
};
