import { raft } from 'ironkeel/systems/raft';

const bytes = (value) => new TextEncoder().encode(String(value));

export default raft({
  name: 'sum',
  initial: { sum: 0 },
  requests: ['[2,3]'],
  apply: (state, request) => {
    try {
      for (const n of JSON.parse(new TextDecoder().decode(request))) state.sum += n;
      return { state, reply: bytes(state.sum) };
    } catch {
      return { state, reply: bytes('bad request') };
    }
  },
});
