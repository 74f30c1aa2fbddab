/** A service that stalls once a confirmation is lost, while its nodes broadcast a constant heartbeat. */
import { type EndPoint, messagesOf, S, service } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';

const api = service({ name: 'beater', init: 0, linearizable: false, requests: { put: { apply: (n) => [n, 'ok'] } } });
const request = { client: S.endPoint, seqno: S.nat };

export default handlers({
  name: 'beater',
  nodes: [3, 3],
  api,
  messages: messagesOf({ beat: {}, copy: request, confirm: request }),
  init: (): readonly string[] => [],
  onStart: (confirmed, { setTimeout }) => {
    setTimeout(20);
    return confirmed;
  },
  onTimeout: (confirmed, { me, nodes, send, setTimeout }) => {
    for (const node of nodes) if (node !== me) send(node, { tag: 'beat' });
    setTimeout(20);
    return confirmed;
  },
  onInput: (confirmed, _, { client, seqno }, { me, nodes, redirect, send }) => {
    if (me === nodes[0]) send(nodes[1] as EndPoint, { tag: 'copy', client, seqno });
    else redirect({ client, seqno }, nodes[0] as EndPoint);
    return confirmed;
  },
  onMessage: (confirmed, message, source, { send, reply }) => {
    if (message.tag === 'beat') return confirmed;
    const { tag, client, seqno } = message;
    const id = `${client} ${seqno}`;
    if (confirmed.includes(id) && tag === 'copy') return confirmed;
    if (tag === 'copy') send(source, { tag: 'confirm', client, seqno });
    else reply({ client, seqno }, 'ok');
    return tag === 'copy' ? [...confirmed, id] : confirmed;
  },
  invariants: { 'the first node confirms nothing': (nodes) => [...nodes.values()][0]?.length === 0 },
});
