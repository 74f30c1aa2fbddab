/** The joined steps of the model of a cluster's birth leave nothing out of what single packets can bring about. */
import { describe, expect, test } from 'vitest';
import type { Cluster } from '../../src/checks/bootstrap/cluster.js';
import { bootstrapModel } from '../../src/checks/bootstrap/model.js';
import { type ActionModel, type ActionValue, always, explore } from '../../src/checks/explorer/index.js';
import { Random } from '../../src/platform/random.js';
import { expectGood } from '../checks/explorer/good-exploration.js';
import { type FineState, fineGrained, projection } from './fine-grained.js';

type Compared = Pick<Cluster, 'members' | 'acted' | 'losses'>;

/** What is compared of all states of a model. */
const reachedIn = async <S extends Compared, A extends ActionValue>(
  model: ActionModel<S, A>,
  compared: (s: Compared) => string,
): Promise<ReadonlySet<string>> => {
  const reached = new Set<string>();
  const collect = always<S>('collected', (s) => reached.add(compared(s)).size > 0);
  expectGood(await explore({ ...model, properties: [collect] }));
  return reached;
};

describe('a cluster whose packets arrive one by one', () => {
  test('reaches exactly the states of the merged steps, with two members and one state loss', async () => {
    // Without who ever took part: a second birth after a first needs more numbers than can be explored.
    const present = (s: Compared): string => projection({ ...s, acted: [] });
    const joined = await reachedIn(bootstrapModel(2, 1), present);
    const single = await reachedIn(fineGrained(2, 1, 7), present);
    expect([...single].sort()).toEqual([...joined].sort());
    expect(single.size).toBeGreaterThan(15);
  });

  test('reaches no other state in random walks, with three members and two state losses (seed 1)', async () => {
    const joined = await reachedIn(bootstrapModel(3, 2), projection);
    const model = fineGrained(3, 2, Number.POSITIVE_INFINITY);
    const random = new Random(1);
    const reached = new Set<string>();
    for (let way = 0; way < 1_000; way++) {
      let [s] = model.init() as [FineState];
      for (let step = 0; step < 200; step++) {
        const actions = [...model.actions(s)];
        const packets = actions.filter(({ tag }) => tag === 'process');
        const isForgetting = s.losses < 2 && random.chance(0.03);
        const others = actions.filter(({ tag }) => tag !== 'process' && (tag === 'forget') === isForgetting);
        const isDelivering = !isForgetting && packets.length > 0 && random.chance(0.6);
        // Mostly what was sent last: otherwise hardly a cluster is born.
        const inbox = random.chance(0.9) ? packets.slice(-4) : packets;
        s = model.next(s, random.pick(isDelivering ? inbox : others)) ?? s;
        reached.add(projection(s));
      }
    }
    expect([...reached].filter((one) => !joined.has(one))).toEqual([]);
    expect(reached.size).toBeGreaterThan(100);
  });
});
