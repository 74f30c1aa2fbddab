/** Moves money between two stores of a WormTX cluster, such as the one in bank.yaml. */
import { E, readClusterConfig } from 'ironkeel';
import { TxClient, wormtx } from 'ironkeel/systems/wormtx';

const orThrow = <A>(reply: E.Either<string | { readonly message: string }, A>): A => {
  if (E.isRight(reply)) return reply.right;
  throw new Error(typeof reply.left === 'string' ? reply.left : reply.left.message);
};

/** Gives Alice 100, and tries twice to move 70 of them to Bob. Returns what happened, one line for each step. */
export const moveMoney = async (configFile: string): Promise<readonly string[]> => {
  const client = orThrow(await TxClient.open(orThrow(readClusterConfig(configFile, wormtx)), { timeoutMs: 120_000 }));
  const alice = { store: 'east', account: 'alice' };
  const bob = { store: 'west', account: 'bob' };
  try {
    return [
      `deposit 100: ${orThrow(await client.transact([{ ...alice, amount: 100 }]))}`,
      `transfer 70: ${orThrow(await client.transfer(alice, bob, 70))}`,
      `transfer 70: ${orThrow(await client.transfer(alice, bob, 70))}`,
      `alice ${orThrow(await client.balance(alice))}, bob ${orThrow(await client.balance(bob))}`,
    ];
  } finally {
    await client.close();
  }
};
