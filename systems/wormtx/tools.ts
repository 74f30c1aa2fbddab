/** What WormTX adds to the command line: its operations. */
import {
  type ClientOperation,
  type ClientOperations,
  type OperationContext,
  showValue,
  toolResultOf,
  UsageError,
  withSharedClient,
} from '../../src/tools/index.js';
import { type Account, TxClient, type TxReply } from './client.js';

const accountIn = (word = ''): Account => {
  const [, store, account] = /^([^/]+)\/(.+)$/s.exec(word) ?? [];
  if (store === undefined || account === undefined)
    throw new UsageError(`"${word}" is not an account. Write the ID of a manager and a name, as in east/alice.`);
  return { store, account };
};

const amountIn = (word = ''): number => {
  if (!/^[1-9]\d{0,14}$/.test(word)) throw new UsageError(`AMOUNT is "${word}": give a whole number above 0.`);
  return Number(word);
};

const open = ({ config, timeoutMs }: OperationContext): ReturnType<typeof TxClient.open> =>
  TxClient.open(config, { timeoutMs });

const operation = (
  args: readonly string[],
  request: (client: TxClient, words: readonly string[]) => TxReply<string | number>,
): ClientOperation => ({
  args,
  run: async (context) =>
    toolResultOf(await withSharedClient(context, open, (client) => request(client, context.args)), showValue),
});

export const operations: ClientOperations = {
  deposit: operation(['STORE/ACCOUNT', 'AMOUNT'], (client, [account, amount]) =>
    client.transact([{ ...accountIn(account), amount: amountIn(amount) }]),
  ),
  transfer: operation(['FROM', 'TO', 'AMOUNT'], (client, [from, to, amount]) =>
    client.transfer(accountIn(from), accountIn(to), amountIn(amount)),
  ),
  balance: operation(['STORE/ACCOUNT'], (client, [account]) => client.balance(accountIn(account))),
};
