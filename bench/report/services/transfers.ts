/** The load of transfers that a service and PostgreSQL both get. */

export const accountCount = 1000;
export const amount = 5;

/** No transfer is refused. */
export const openingBalance = 1_000_000_000;

/** Each client has one transfer in flight, between two different accounts. */
export interface Transfers {
  readonly clients: number;
  /** Whether every transfer goes to account 0. */
  readonly isHot: boolean;
  readonly seconds: number;
}

const randomBelow = (end: number): number => Math.floor(Math.random() * end);

/** The accounts of the next transfer. */
export const nextTransfer = ({ isHot }: Transfers): readonly [payer: number, payee: number] => {
  const payee = isHot ? 0 : randomBelow(accountCount);
  return [(payee + 1 + randomBelow(accountCount - 1)) % accountCount, payee];
};

/** The same choice, as a script of pgbench. */
export const transferScript = ({ isHot }: Transfers): string =>
  [
    `\\set payee ${isHot ? 0 : `random(0, ${accountCount - 1})`}`,
    `\\set payer (:payee + random(1, ${accountCount - 1})) % ${accountCount}`,
    `select transfer(:payer, :payee, ${amount});`,
  ].join('\n');
