/** What primary-backup adds to the command line: its clients in `ironkeel plants --everywhere`. */
import { newHistory } from '../../src/harness/history.js';
import { Ledger } from '../../src/harness/ledger.js';
import { awaitedLater, judgeHistory, lostIncrements, serviceTimeoutMs } from '../../src/harness/service.js';
import { E } from '../../src/spec/prelude.js';
import type { ServiceTool } from '../../src/system/tools/service.js';

const counterClients = 4;

/** Increments from several clients, and reads the count back at the end. */
export const service: ServiceTool = {
  nodes: 2,
  parameters: { resendMs: 10 },
  start: async (context) => {
    const history = newHistory();
    const ledger = new Ledger();
    let running = true;
    const ask = async (client: string, op: string): Promise<number | undefined> => {
      const id = history.call(client, { op, args: [] });
      const told = await context.ask(op, serviceTimeoutMs);
      if (E.isLeft(told)) history.gaveUp(id);
      else history.returned(id, told.right);
      return E.isLeft(told) ? undefined : Number(told.right);
    };
    const client = async (_: unknown, i: number): Promise<void> => {
      while (running) ledger.incremented('', (await ask(`client ${i}`, 'increment')) !== undefined);
    };
    const clients = awaitedLater(Promise.all(Array.from({ length: counterClients }, client)));
    return {
      history,
      stop: async () => {
        running = false;
        await clients;
      },
      lost: async () => {
        const found = await ask('reader', 'read');
        if (found === undefined) throw new Error('the count could not be read back');
        return lostIncrements(ledger, new Map([['', found]]));
      },
      judge: () => judgeHistory('counter', history),
    };
  },
};
