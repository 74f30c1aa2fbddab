import { networks, schema } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';

export default handlers({
  name: 'words',
  nodes: [1, 1],
  clients: {
    input: schema((S) => S.struct({ words: S.list(S.text(32), 8) })),
    output: schema((S) => S.text(200)),
    askArguments: { add: ['WORDS'] },
    asks: ['add b,a'],
    parse: ([, words]) => ({ words: words.split(',') }),
    result: (output) => output,
    model: 'register',
    call: () => undefined,
  },
  init: () => ({ all: [] }),
  onInput: (state, input, request, { reply }) => {
    const all = [...state.all, input.words.sort().join('')];
    reply(request, all.slice(-10).join());
    return { all };
  },
  simulation: { liveUnder: networks.filter(({ crashes }) => !crashes) },
});
