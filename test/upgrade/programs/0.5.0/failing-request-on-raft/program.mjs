import { S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';

export const api = service({
  name: 'notes',
  init: [],
  requests: {
    // Invalid JSON fails the request, with a text that differs between versions of Node.js.
    add: {
      args: { json: S.text(32) },
      apply: (notes, { json }) => [[...notes, String(JSON.parse(json))].slice(-16), 'ok'],
    },
    list: { returns: S.list(S.text(256), 16), read: (notes) => notes },
  },
});

export default raft(api);
