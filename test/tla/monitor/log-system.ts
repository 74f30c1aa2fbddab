/** A system for Log.tla: the first node appends each new value, and the others copy entries or fetch the whole log. */
import { defineSystem, joinSchemas, messagesOf, S, service, type TypeOf } from 'ironkeel';
import { actionsOf, type EndPoint, protocolOf } from 'ironkeel/protocol';
import type { MonitorLink } from 'ironkeel/refinement';
import type { LinkTypes } from 'ironkeel/tla';

const value = S.text(8);
const including = (log: readonly string[], item: string): readonly string[] =>
  log.includes(item) ? log : [...log, item];

const api = service({
  name: 'log',
  init: [] as readonly string[],
  requests: {
    append: {
      args: { value },
      returns: S.nat,
      apply: (log, { value }) => [including(log, value), including(log, value).indexOf(value)],
    },
  },
});

const schema = joinSchemas(
  api.messages,
  messagesOf({
    forward: { client: S.endPoint, seqno: S.nat, value },
    entry: { op: S.nat, value },
    fetch: {},
    copy: { log: S.list(value, 1000) },
  }),
);
type Message = TypeOf<typeof schema>;

interface Node {
  readonly me: EndPoint;
  readonly nodes: readonly EndPoint[];
  readonly log: readonly string[];
}

const to = (s: Node, target: EndPoint, message: Message) => ({ source: s.me, target, message });
const primaryOf = ({ nodes }: Pick<Node, 'nodes'>): EndPoint => nodes[0] as EndPoint;
const { on } = actionsOf<Node, Message>();

/** With `offered`, a node sends something else than its log. */
export const logSystem = (module: MonitorLink<never>['module'], offered = (log: readonly string[]) => log) => {
  const init = ({ nodes }: Pick<Node, 'nodes'>, me: EndPoint): Node => ({ me, nodes, log: [] });
  const protocol = protocolOf('log', init, {
    ask: on('append', (s, { source: client, message: { seqno, value } }) => ({
      state: s,
      sends: [to(s, primaryOf(s), { tag: 'forward', client, seqno, value })],
    })),
    propose: on('forward', (s, { source, message: { client, seqno, value } }) => {
      if (!s.nodes.includes(source) || s.me !== primaryOf(s)) return undefined;
      const log = including(s.log, value);
      const backups = log === s.log ? [] : s.nodes.slice(1);
      const entries = backups.map((node) => to(s, node, { tag: 'entry', op: log.length, value }));
      const reply = to(s, client, { tag: 'appendReply', seqno, result: log.indexOf(value) });
      return { state: { ...s, log }, sends: [...entries, reply] };
    }),
    accept: on('entry', (s, { source, message: { op, value } }) => {
      if (source !== primaryOf(s) || op <= s.log.length) return undefined;
      if (op > s.log.length + 1) return { state: s, sends: s.nodes.map((node) => to(s, node, { tag: 'fetch' })) };
      return { state: { ...s, log: [...s.log, value] }, sends: [] };
    }),
    offer: on('fetch', (s, { source }) =>
      s.nodes.includes(source) ? { state: s, sends: [to(s, source, { tag: 'copy', log: offered(s.log) })] } : undefined,
    ),
    install: on('copy', (s, { source, message: { log } }) =>
      s.nodes.includes(source) && log.length > s.log.length ? { state: { ...s, log }, sends: [] } : undefined,
    ),
  });
  const monitor: MonitorLink<LinkTypes<typeof protocol>> = {
    protocol,
    module,
    node: (me) => me,
    constants: ({ constants }) => ({ Values: (x: unknown) => typeof x === 'string', Primary: primaryOf(constants) }),
    packet: ({ source, message: m }, linked) => {
      if (!linked.constants.nodes.includes(source)) return;
      if (m.tag === 'entry') linked.carry('entries', { op: m.op, value: m.value });
      if (m.tag === 'copy') linked.carry('copies', { log: linked.sequence(m.log) });
    },
    adopt: ({ log }, linked) => ({ log: linked.sequence(log) }),
  };
  return defineSystem({ nodes: [3, 7], api, protocol, schema, fixed: ['me', 'nodes'], monitor });
};
