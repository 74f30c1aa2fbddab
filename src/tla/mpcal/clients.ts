/** The clients of a compiled system: their messages, and how their histories are checked. */
import {
  type Call,
  type CallModel,
  type ModelName,
  modelNames,
  type Result,
} from '../../checks/linearizability/index.js';
import { uncheckedModel } from '../../checks/linearizability/models/unchecked.js';
import { checkedBy } from '../../checks/simulator/users/asking-users.js';
import type { ClientWords } from '../../client/asking.js';
import { wordsOf } from '../../define/clients/ask-words.js';
import type { ClientParts } from '../../define/clients/asked-system.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { O } from '../../spec/prelude.js';
import { requestArgumentsIn } from './deployment/client-section.js';
import type { ClusterLayout } from './deployment/cluster-layout.js';
import type { Entry } from './deployment/entry.js';
import type { NodeMessage } from './shared/messages.js';
import { isErrorText } from './shared/rejection.js';
import { dataIn, isModelValue, show } from './values/index.js';

/** A reply's result for a client: a model value is null, and a compound value is its TLA+ text. */
export const resultIn = (text: string): Result | undefined => {
  if (isErrorText(text)) return { error: text };
  const value = dataIn(text);
  if (typeof value !== 'object') return value;
  return isModelValue(value) ? null : show(value);
};

/** The nodes that take requests. If nodes keep the sessions, a retry must reach the same one: the first. */
export const targetsOf = (layout: ClusterLayout, nodes: readonly EndPoint[]): readonly EndPoint[] => {
  const { uses, section } = layout.deployment;
  const readers = uses.filter(({ resource }) => resource === 'input').flatMap((use) => layout.processesOf(use));
  const targets = nodes.filter((_, i) => readers.some(({ node }) => node === i + 1));
  return section.at('clients').at('sessions').value === 'node' ? targets.slice(0, 1) : targets;
};

/** Requests are lines such as `put a 1`. Clients on one socket need different sessions. */
export const clientWords = (
  nodes: readonly EndPoint[],
  session = 0,
  targets = nodes,
): ClientWords<NodeMessage, string, Result> => ({
  targets,
  repliers: nodes,
  request: (asked, seqno) => {
    const [name = '', ...args] = wordsOf(asked);
    return { tag: 'request', session, seqno, name, args };
  },
  answer: (_, seqno, message) =>
    message.tag === 'reply' && message.session === session && message.seqno === seqno
      ? resultIn(message.result)
      : undefined,
  redirect: (_, seqno, message) =>
    message.tag === 'redirect' && message.session === session && message.seqno === seqno
      ? nodes[message.node - 1]
      : undefined,
});

/** For a deployment that names no model. It refuses only errors, since simulated clients send valid requests. */
const anyResult: CallModel<null, Call, Result> = {
  ...uncheckedModel,
  step: (_, __, output) => (typeof output === 'object' && output !== null ? O.none : O.some(null)),
};

/** The linearizability model that the `clients` part names. Throws a `TlaError`. */
export const modelIn = (clients: Entry): ModelName | undefined =>
  clients.at('model').isGiven ? clients.at('model').choice(modelNames) : undefined;

export const clientPartsOf = (layout: ClusterLayout, nodes: readonly EndPoint[]): ClientParts<NodeMessage> => {
  const clients = layout.deployment.section.at('clients');
  const requests = requestArgumentsIn(clients);
  const model = modelIn(clients);
  return {
    ...clientWords(nodes, 0, targetsOf(layout, nodes)),
    ...(model === undefined ? checkedBy(anyResult) : { model }),
    call: ({ message }) => {
      const names = message.tag === 'request' ? requests.get(message.name) : undefined;
      if (message.tag !== 'request' || names?.length !== message.args.length) return undefined;
      const key = message.args[names.indexOf('key')];
      return {
        op: message.name,
        args: message.args.filter((_, i) => names[i] !== 'key'),
        ...(key !== undefined && { key }),
      };
    },
  };
};
