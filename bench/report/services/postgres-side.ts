/** Transfers on PostgreSQL, as calls of a stored function. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../src/platform/package-root.js';
import { PostgresCluster } from '../../peers/postgres.js';
import type { Figure } from '../table.js';
import { accountCount, amount, openingBalance, type Transfers, transferScript } from './transfers.js';

/** Calls `use` with a function that measures one round on a new cluster. It throws if the balances are wrong. */
export const usingPostgres = <A>(
  name: 'bank' | 'ledger',
  use: (measure: (load: Transfers) => Promise<Figure>) => Promise<A>,
): Promise<A> => {
  const schema = `${readFileSync(join(packageRoot, 'bench/report/services', `${name}.sql`), 'utf8')}
    insert into accounts (id, balance) select id, ${openingBalance} from generate_series(0, ${accountCount - 1}) id`;
  return PostgresCluster.using(schema, (postgres) => {
    const expectNumber = async (sql: string, expected: number): Promise<void> => {
      const found = await postgres.query(sql);
      if (Number(found) !== expected) throw new Error(`After a round, "${sql}" returns ${found}, not ${expected}`);
    };
    const hotBalance = 'select balance from accounts where id = 0';
    let total = 0;
    return use(async (load) => {
      const before = load.isHot ? Number(await postgres.query(hotBalance)) : undefined;
      const { count, ...figure } = await postgres.load({ ...load, script: transferScript(load) });
      total += count;
      // pgbench does not report the accounts that it chose.
      await expectNumber('select sum(balance) from accounts', accountCount * openingBalance);
      if (before !== undefined) await expectNumber(hotBalance, before + amount * count);
      if (name === 'ledger') await expectNumber('select max(id) from events', total);
      return figure;
    });
  });
};
