/** What primary-backup adds to the command line: its clients in `ironkeel plants --everywhere`. */

import type { ServiceTool } from '../../src/define/tools/service.js';
import { E } from '../../src/spec/prelude.js';
import { RecordedLoad } from '../../src/tools/recorded-load.js';
import { judgeHistory, lostIncrements, serviceTimeoutMs } from '../../src/tools/service.js';

const counterClients = 4;

/** Increments from several clients, and reads the count back at the end. */
export const service: ServiceTool = {
  nodes: 2,
  parameters: { resendMs: 10 },
  start: async (context) => {
    const load = new RecordedLoad();
    const { history, ledger } = load;
    const ask = async (client: string, op: string): Promise<number | undefined> => {
      const send = () => context.ask(op, serviceTimeoutMs);
      const reply = await load.record(client, { op, args: [] }, send, (result) => result);
      return E.isLeft(reply) ? undefined : Number(reply.right);
    };
    load.run(counterClients, async (i) => {
      while (load.isRunning) ledger.incremented('', (await ask(`client ${i}`, 'increment')) !== undefined);
    });
    return {
      history,
      stop: () => load.stop(),
      lost: async () => {
        const found = await ask('reader', 'read');
        if (found === undefined) throw new Error('the count could not be read back');
        return lostIncrements(ledger, new Map([['', found]]));
      },
      judge: () => judgeHistory('counter', history),
    };
  },
};

/** Neither node continues alone. */
export const needsEveryNode = true;
