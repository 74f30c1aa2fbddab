import { networks, PersistentMap, schema } from 'ironkeel';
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
  init: () => ({ total: 0, byLength: new Uint8Array(33), words: PersistentMap.empty() }),
  onInput: (state, input, request, { reply }) => {
    for (const word of input.words) {
      state.byLength[word.length]++;
      state.total++;
      if (!state.words.has(word)) state.words = state.words.set(word, { count: 0 });
      state.words.get(word).count++;
    }
    reply(request, [state.total, state.byLength[1], state.words.get('a')?.count].join());
    return state;
  },
  simulation: { liveUnder: networks.filter(({ crashes }) => !crashes) },
});
