/** The linearizability model of VarD: a key-value store with compare-and-delete. It does not run the machine. */
import { type Call, type CallModel, callKey, callText, type Result, readerOf } from '../../src/checks/index.js';
import { O } from '../../src/protocol/index.js';

/** A key's value after the call, and the call's result. */
const outcomeOf = (value: string | null, { op, args: [first, second] }: Call): readonly [string | null, Result] => {
  switch (op) {
    case 'get':
      return [value, value];
    case 'put':
      return [String(first), null];
    case 'del':
      return [null, value !== null];
    default:
      return value === first ? [op === 'cas' ? String(second) : null, true] : [value, false];
  }
};

export const vardModel: CallModel<string | null, Call, Result> = {
  name: 'vard',
  init: null,
  step: (value, call, output) => {
    const [next, result] = outcomeOf(value, call);
    return output === undefined || output === result ? O.some(next) : O.none;
  },
  stateKey: (value) => JSON.stringify(value),
  partition: ({ key }) => key,
  operationKey: callKey,
  readOnly: ({ op }, output) => op === 'get' || output === false,
  describe: callText,
  describeState: (value) => JSON.stringify(value),
  read: readerOf<Call, Result>('vard', {
    get: { keyed: true, args: [0, 0], result: 'value' },
    put: { keyed: true, args: [1, 1], result: 'ack' },
    del: { keyed: true, args: [0, 0], result: 'done' },
    cas: { keyed: true, args: [2, 2], result: 'done' },
    cad: { keyed: true, args: [1, 1], result: 'done' },
  }),
};
