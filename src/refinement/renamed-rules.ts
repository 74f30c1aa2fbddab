/**
 * The wording that rules had up to release 0.2.0. Saved counterexamples, node traces, scenarios, plants and
 * `explore --property` identify a rule by its text, so add a row whenever you reword one.
 */

/** Maps each former wording to the current one. */
export const renamedRules: ReadonlyMap<string, string> = new Map([
  [
    'two births in which a quorum took part are never both remembered',
    'at most one remembered bootstrap has had a quorum',
  ],
  ['whoever takes part takes part in the same birth', 'all participating nodes share one bootstrap'],
  ['nobody takes part twice in a birth', 'no node joins the same bootstrap twice'],
  ['nobody begins before a quorum takes part', 'no node starts before a quorum has joined the bootstrap'],
  ['only who lost its memory is refused', 'only a node that lost its state is refused'],
  ['whoever waits will begin, or know that it cannot', 'a waiting node eventually starts, or learns that it cannot'],
  ['where nobody forgets, all begin', 'if no node loses its state, all nodes start'],
  [
    'a member takes part in one birth, in which its own life stands unless it returns',
    'a member joins one bootstrap, which lists its incarnation ID unless it rejoins',
  ],
  [
    'who is no node of the cluster sends the messages of clients alone',
    'a sender outside the cluster sends only client messages',
  ],
  [
    'a cluster is served in one birth, by nodes in the lives that belong to it, each once',
    'all serving nodes share one bootstrap, and each incarnation of a member joins it once',
  ],
  ['input from someone without the right changes nothing', 'unauthorized input changes nothing'],
  [
    'after the faults heal, what was asked for happens within a bound',
    'the system makes progress after the faults heal',
  ],
  [
    'what a step sends leaves when its records, and those of every step before it, are on the disk, unless what is on disks justifies it',
    'a packet leaves only after the WAL is synced up to its step, unless durable state already justifies it',
  ],
  ['what hosts tell each other waits for the disk', 'packets between nodes wait for the WAL sync'],
  [
    'a node comes back whatever a power failure left of its last writes',
    'a node restarts after a power failure, even if its last writes are torn',
  ],
  [
    'a node comes back in the state after a step, at or past the last of which anything left',
    'a restarted node recovers whole steps, including every step whose packets were sent',
  ],
  [
    'a node of the right cluster and version is not turned away',
    'a node with the right cluster ID and version is admitted',
  ],
  [
    'host and protocol agree on who takes part, and who has left',
    'host and protocol agree on the current and the removed members',
  ],
  ['a host sends in its own name', 'a node sends only from its own address'],
  ['only valid messages are sent and taken', 'only valid messages are sent and received'],
  [
    'a packet to oneself was sent by an earlier step',
    'a packet that a node delivers to itself was sent by an earlier step',
  ],
  [
    'the counter stands at the increments acknowledged, and at most as many more as have unknown outcomes',
    'the counter includes every acknowledged increment, and otherwise only those with unknown outcomes',
  ],
  [
    'an order that is called done is in force, and one that is refused was not executed',
    'an acknowledged admin command is in effect, and a refused one was not executed',
  ],
  [
    'who asks again is answered by what it asks, byte by byte',
    'a retry gets the stored reply only if its request is identical',
  ],
  [
    'a read is answered by who has executed all that was chosen when it was asked',
    'a replica answers a read only after executing every operation chosen before the read',
  ],
  [
    'the log of executed batches holds chosen ones, below the position of its replica',
    'the executed log holds only chosen batches below the position of its replica',
  ],
  [
    "a piece of a state is that of the fold of the chosen operations before it, with that piece's digest",
    'a state transfer chunk and its digest match the state after the chosen operations',
  ],
  [
    "an application's answer depends on its state, the request and the log's time, and on nothing that it reads, draws or keeps besides",
    'the reply of an application depends only on its state, the request and the log time',
  ],
  ['the protocol answers what reads as the spec says', 'the protocol answers reads as the spec says'],
  [
    'every answer is that of the one execution of what its client asked',
    'every reply comes from the single execution of its request',
  ],
  ['only what an administrator ordered bounds sessions', 'only an admin command changes the session limits'],
  ['what is executed was asked for', 'every executed request was sent by a client'],
  [
    'what a client gave up takes no effect after what was asked then',
    'an abandoned request never takes effect after a later request',
  ],
  ['a write is answered in one way', 'all replies to a write are equal'],
  ['a move under way leads to none', 'every move eventually ends'],
  ['a bound that grew is heard', 'a raised session bound eventually reaches the other host'],
  [
    'what a host has accepted, sent and told, its horizons and its bounds never go back',
    'the sequence numbers, session horizons and bounds of a host never decrease',
  ],
  ['the load of a range is what was asked of it', 'the reported load of a range matches its requests'],
  ['each operation number has one value that counts', 'each log position has at most one effective value'],
  [
    'what is held is bounded by the window and by the sessions that may live',
    'session state is bounded by the window and the session limit',
  ],
  ['no operation is executed twice, in whatever sessions', 'no operation is executed twice, even across sessions'],
  [
    'a leader hands over to who has executed most, of several to the one that was heard last',
    'leadership goes to the replica that has executed most, and in a tie to the most recently seen',
  ],
  [
    'a leader that is about to stop hands over in its next step',
    'a stopping leader transfers leadership in its next step',
  ],
  ['a replica does not sleep while it can go on', 'a replica does not sleep while it has work to do'],
  [
    'a status says where its sender is, and that it leads only in a view of its own',
    'a status reports the position of its sender, which claims to lead only in its own view',
  ],
  [
    'a replica ends an epoch in suspicion only where a request has waited throughout',
    'a replica suspects the leader at the end of an epoch only if a request has waited throughout',
  ],
  [
    'whoever promised a ballot has reported its votes below it, and casts none after',
    'an acceptor that promised a ballot has reported its lower votes, and casts no more of them',
  ],
  [
    'who proposes, promises or votes belongs to the configuration of the ballot, and holds its beginning',
    'a replica proposes, promises or votes only in a configuration that includes it and whose start it has reached',
  ],
  [
    'a locked names an epoch in which its source was the holder',
    'a locked message names an epoch in which its sender held the lock',
  ],
  ['who answered a grant is at least in its epoch', 'a node that acknowledged a grant has reached its epoch'],
  ['nobody is told of what the backup does not have', 'no client gets a reply before the backup has the update'],
  ['a client is told only what was executed', 'a client gets replies only to executed requests'],
  [
    'a client is told the session that the registers give it',
    'a client receives the session that the registers assign to it',
  ],
  ['a client is told the decision of its transaction', 'a reply carries the decision of its transaction'],
  [
    'a replica takes only a batch for written that a write to its position returned',
    'a replica treats a batch as written only if a write to its position returned it',
  ],
  ['WhoLeftHasNothing', 'RemovedHostsAreEmpty'],
  ['PiecesAreNobodys', 'PartialMovesAreUnowned'],
  ['EndsAreOfKeys', 'ExpiriesHaveKeys'],
  ['LoadsAreOfTheKeys', 'LoadReportsMatchKeys'],
  ['RedirectsAreOfTheMap', 'RedirectsFollowTheMap'],
  ['AcksAreOfReceived', 'OnlyReceivedIsAcked'],
  ['OrdersAreAnsweredTruly', 'AdminRepliesAreTrue'],
  ['ToldIsTold', 'SessionUpdatesAreSent'],
]);

/** `text` in the current wording. A rule may be only a part of it, because wrappers add to the names of rules. */
export const currentWording = (text: string): string =>
  [...renamedRules].reduce((result, [former, current]) => result.replace(former, current), text);

/** Whether two texts name the same rule. A user's own rule may still have a former wording. */
export const isSameRule = (one: string, other: string): boolean => currentWording(one) === currentWording(other);

/** Whether `part` occurs in `rule`, or in its former wording. */
export const ruleIncludes = (rule: string, part: string): boolean =>
  rule.includes(part) || [...renamedRules].some(([former, current]) => rule.replace(current, former).includes(part));
