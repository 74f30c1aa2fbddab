/** VarD as one value: its state machine, replicated with Raft. */
import { raft } from '../raft/public/transformer.js';
import { encodeJson, vardArguments, vardMachine, wordsIn } from './machine.js';
import { vardModel } from './model.js';

const machine = { ...vardMachine, unchecked: true };

/** Verdi's key-value store. */
export const vard = raft(machine, {
  name: 'vard',
  clients: {
    askArguments: vardArguments,
    asks: ['put a 1', 'get a', 'put a 2', 'cas a 1 2', 'cas a 2 3', 'cad a 3', 'del a', 'put b 1', 'get b'],
    request: encodeJson,
    result: (reply) => JSON.parse(new TextDecoder().decode(reply)),
    call: (request) => {
      const [op, key = '', ...args] = wordsIn(request) ?? [];
      return op === undefined ? undefined : { op, key, args };
    },
    model: vardModel,
  },
});
