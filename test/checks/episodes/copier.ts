/** A service that replies once a backup has confirmed a copy, with mistakes that leave a request unanswered. */
import { type EndPoint, messagesOf, S, service } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';

const api = service({ name: 'copier', init: 0, linearizable: false, requests: { put: { apply: (n) => [n, 'ok'] } } });

export type Mistake = 'confirms only once' | 'ignores requests after a restart' | 'backups ignore requests';

interface State {
  readonly boots: number;
  readonly waiting: readonly { readonly client: EndPoint; readonly seqno: number }[];
  readonly copies: readonly string[];
}

/** The first node sends copies of the waiting requests every 100 ms. */
export const copier = (mistake?: Mistake, parts: object = {}) =>
  handlers({
    name: 'copier',
    nodes: [3, 3],
    api,
    parameters: { copiesMax: [2, 0, 2, 'The number of backups that get a copy'] },
    messages: messagesOf({ copy: { client: S.endPoint, seqno: S.nat }, confirm: { client: S.endPoint, seqno: S.nat } }),
    init: (): State => ({ boots: 0, waiting: [], copies: [] }),
    onStart: (s, { setTimeout }) => {
      setTimeout(100);
      return { ...s, boots: s.boots + 1 };
    },
    onInput: (s, _, { client, seqno }, { me, nodes, redirect, setTimeout }) => {
      if (mistake === 'ignores requests after a restart' && s.boots > 1) return undefined;
      if (me === nodes[0]) {
        setTimeout(0);
        return { ...s, waiting: [...s.waiting, { client, seqno }] };
      }
      if (mistake === 'backups ignore requests') return undefined;
      redirect({ client, seqno }, nodes[0] as EndPoint);
      return s;
    },
    onTimeout: (s, { nodes, parameters, send, setTimeout }) => {
      for (const node of nodes.slice(1, 1 + parameters.copiesMax))
        for (const request of s.waiting) send(node, { tag: 'copy', ...request });
      if (s.waiting.length > 0) setTimeout(100);
      return s;
    },
    onMessage: (s, { tag, client, seqno }, source, { send, reply }) => {
      if (tag === 'confirm') {
        const waiting = s.waiting.filter((one) => one.client !== client || one.seqno !== seqno);
        if (waiting.length < s.waiting.length) reply({ client, seqno }, 'ok');
        return { ...s, waiting };
      }
      const id = `${client} ${seqno}`;
      const isKnown = s.copies.includes(id);
      if (!isKnown || mistake !== 'confirms only once') send(source, { tag: 'confirm', client, seqno });
      return isKnown ? s : { ...s, copies: [...s.copies, id] };
    },
    invariants: { 'the first node holds no copy': (nodes) => [...nodes.values()][0]?.copies.length === 0 },
    ...parts,
  });
