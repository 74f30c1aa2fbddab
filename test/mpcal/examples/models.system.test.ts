/** The examples in their smallest models. models.campaign.test.ts checks the configurations as they are shipped. */
import { describe, expect, it } from 'vitest';
import { type Bug, checkModel, type ExampleName, type Model, violatedIn } from './models.js';

const smallest: Readonly<Record<ExampleName, Model>> = {
  locksvc: { name: 'locksvc', constants: { RetriesMax: 0 } },
  dqueue: { name: 'dqueue', constants: { RetriesMax: 0 } },
  pbkvs: { name: 'pbkvs', constants: { EpochMax: 2, VersionMax: 1 } },
  raftkvs: { name: 'raftkvs', constants: { NumServers: 2, TermMax: 2, SendsMax: 2 } },
};

describe('the Modular PlusCal examples', () => {
  it.each(Object.values(smallest))('$name keeps its properties', async (model) => {
    expect(await checkModel(model)).toMatchObject({ complete: true, violations: [] });
  });

  it.each<[ExampleName, property: string, Bug, Partial<Model>?]>([
    ['locksvc', 'AtMostOneToken', ['token |-> kept];\n        kept := Nil', 'token |-> kept]']],
    ['locksvc', 'MutualExclusion', ['{ kept := m.token }', '{ kept := Free }']],
    ['locksvc', 'EveryRequestIsAnswered', ['if (m.type = "recall")', 'if (m.type = "recall" /\\ token # Nil)']],
    ['locksvc', 'MessagesAreWellFormed', ['"want", from |-> self', '"want", from |-> self, extra |-> 1']],
    ['dqueue', 'CopiesAgree', ['Apply(m.request)', 'Apply([m.request EXCEPT !.seqno = 0])']],
    ['dqueue', 'FirstInFirstOut', ['Append(d.items, r.item)', '<<r.item>> \\o d.items']],
    ['dqueue', 'RepliesAreReplicated', ['if (self < NumNodes)', 'if (self < NumNodes - 1)']],
    ['dqueue', 'EveryRequestIsAnswered', ['{ replies[self] := m.reply }', '{ skip }']],
    ['dqueue', 'MessagesAreWellFormed', ['request |-> r]', 'request |-> r, extra |-> 1]']],
    ['pbkvs', 'PrimaryIsCurrent', ['IF latest.primary = replica', 'IF FALSE']],
    ['pbkvs', 'BackupsMatchPrimary', ['data := Executed(data, m.request);', '']],
    ['pbkvs', 'NoWriteIsLost', ['await task # "idle" /\\ unconfirmed = {};', 'await task # "idle";']],
    ['pbkvs', 'RepliesAreCorrect', ['"create" -> old = Nil', '"create" -> old # Nil']],
    ['pbkvs', 'MessagesAreWellFormed', ['"view", view |-> latest', '"view", view |-> latest, extra |-> 1']],
    ['raftkvs', 'OneLeaderPerTerm', ['/\\ votedFor \\in {Nil, m.from}', ''], { config: 'elections', constants: {} }],
    ['raftkvs', 'CommittedOnQuorum', ['log := Merged(log, m.prev, m.entries);', '']],
    [
      'raftkvs',
      'CommittedEntriesAgree',
      ['SubSeq(new, kept - prev + 1, Len(new))', '[i \\in DOMAIN new |-> new[1]]'],
      { constants: { NumServers: 2, SendsMax: 2, LogMax: 4 } },
    ],
    [
      'raftkvs',
      'LeadersAreComplete',
      ['/\\ m.lastTerm > LastTerm(log) \\/', '/\\ TRUE \\/'],
      { constants: { TermMax: 2, IndexMax: 1 } },
    ],
    ['raftkvs', 'StoresAgree', ['if (done) {', 'if (done /\\ role = "leader") {']],
    ['raftkvs', 'AckedWasSent', ['number |-> m.number,', 'number |-> m.number + 1,']],
    ['raftkvs', 'RepliesAreCorrect', ['"create" -> old = Nil', '"create" -> old # Nil']],
    ['raftkvs', 'MessagesAreWellFormed', ['"vote", from |-> self', '"vote", extra |-> 1, from |-> self']],
  ])('a bug in %s violates %s', async (name, property, bug, changes) => {
    expect(await violatedIn({ ...smallest[name], bug, property, ...changes })).toEqual([property]);
  });
});
