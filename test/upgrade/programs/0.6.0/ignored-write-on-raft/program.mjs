import { S, service } from 'ironkeel';
import { raft } from 'ironkeel/systems/raft';
import library from './sum.cjs';

export const api = service({
  name: 'scores',
  init: { scores: [] },
  requests: {
    // The library's write changes no result, so the request succeeds.
    add: {
      args: { score: S.int(1, 100) },
      returns: S.nat,
      apply: ({ scores }, { score }) => [{ scores: [...scores, score].slice(-16) }, library.sum(scores) + score],
    },
    count: { returns: S.nat, read: ({ scores }) => scores.length },
  },
});

export default raft(api);
