/** A cluster that aborts every request of one kind is linearizable and answers in time, but must not pass. */
import { S, service } from 'ironkeel';
import { handlers } from 'ironkeel/transformers';
import { suiteOf } from 'ironkeel/vitest';
import { expect, it } from 'vitest';

const api = service({
  name: 'orders',
  init: 0,
  requests: {
    order: { aborts: ['aborted'], apply: (total) => [total + 1, 'ok'] },
    total: { returns: S.nat, read: (total) => total },
  },
});

/** The first node aborts the orders for which `aborts` holds. */
const goalsCase = async (aborts: (seqno: number) => boolean) => {
  const system = handlers({
    name: 'orders',
    nodes: [1, 1],
    api,
    sendTo: 'first node',
    init: () => 0,
    onInput: (total, { tag }, request, { reply }) => {
      const isAborted = tag === 'order' && aborts(request.seqno);
      reply(request, isAborted ? { error: 'aborted' } : tag === 'order' ? 'ok' : total);
      return tag === 'order' && !isAborted ? total + 1 : total;
    },
  });
  const { cases } = suiteOf(await system.simulated(), { runs: 1, steps: 60, lightRuns: 1 });
  return cases.find(({ name }) => name.includes('coverage goals')).run();
};

it('the suite passes if some orders are aborted', async () => {
  await expect(goalsCase((seqno) => seqno % 2 === 0)).resolves.toBeUndefined();
});

it('the suite fails if all orders are aborted, although reads complete', async () => {
  await expect(goalsCase(() => true)).rejects.toThrow('never reached: a reply to order that is no abort;');
});
