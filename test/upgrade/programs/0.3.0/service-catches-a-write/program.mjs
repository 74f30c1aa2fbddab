import { S, service } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';

export const api = service({
  name: 'sum',
  init: { sum: 0 },
  requests: {
    add: { args: { n: S.int(1, 9) }, apply: ({ sum }, { n }) => [{ sum: sum + n }, 'ok'] },
    total: { returns: S.nat, read: ({ sum }) => sum },
  },
});

export default handlers({
  name: 'sum',
  nodes: [1, 1],
  api,
  init: () => api.init,
  onInput: (state, input, request, { reply }) => {
    try {
      state.sum += 100;
    } catch {
      // The state is frozen, so the bonus is never added.
    }
    const [next, result] = api.apply(state, input);
    reply(request, result);
    return next;
  },
});
