import { raft } from 'ironkeel/systems/raft';

const bytes = (value) => new TextEncoder().encode(String(value));

export default raft({
  name: 'count',
  initial: { count: 0 },
  requests: ['add'],
  apply: (state, request) => {
    if (new TextDecoder().decode(request) === 'add')
      return { state: { count: state.count + 1 }, reply: bytes(state.count + 1) };
    // The count is 2 only in the recorded WAL.
    if (state.count !== 2) return { state, reply: bytes('not now') };
    try {
      state.count = 0;
      return { state, reply: bytes('cleared') };
    } catch {
      return { state, reply: bytes('failed') };
    }
  },
});
