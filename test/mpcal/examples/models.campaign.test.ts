/** The examples' model configurations as they are shipped, and bugs that only these larger models show. */
import { describe, expect, it } from 'vitest';
import { checkModel, exampleNames, type Model, violatedIn } from './models.js';

describe('the Modular PlusCal examples', () => {
  it.each<Model>([
    ...exampleNames.map((name) => ({ name, config: name })),
    ...['elections', 'failover'].map((config) => ({ name: 'raftkvs', config }) as const),
  ])('$name keeps its properties in the model $config', async (model) => {
    expect(await checkModel(model)).toMatchObject({ complete: true, violations: [] });
  });

  it.each<[string, Model]>([
    [
      'a snapshot without its sessions',
      { name: 'raftkvs', property: 'StoresAgree', bug: ['sessions := m.sessions; ', ''] },
    ],
    [
      'a follower that keeps the conflicting entry of an earlier leader',
      {
        name: 'raftkvs',
        config: 'failover',
        property: 'CommittedOnQuorum',
        bug: ['Holds(l, prev + Len(new), new[Len(new)].term)', 'prev + Len(new) <= LastIndex(l)'],
      },
    ],
    [
      'an arbiter that promotes a replica before it has the data',
      {
        name: 'pbkvs',
        property: 'NoWriteIsLost',
        bug: ['!.members = @ \\cup {replica}]', '!.members = @ \\cup {replica}]; current := latest.members'],
      },
    ],
    [
      'a queue that executes a retry again',
      { name: 'dqueue', property: 'FirstInFirstOut', bug: ['.seqno >= r.seqno THEN d', '.seqno > r.seqno THEN d'] },
    ],
  ])('the model checker finds %s', async (_, model) => {
    expect(await violatedIn(model)).toEqual([model.property]);
  });
});
