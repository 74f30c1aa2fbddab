------------------------------ MODULE raftkvs ------------------------------
(***************************************************************************)
(* A key-value store on Raft (Ongaro and Ousterhout, 2014), with batching, *)
(* log compaction, client sessions, and reads that bypass the log.         *)
(* README.md is the tour.                                                  *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC

CONSTANTS
  NumServers,
  BatchMax,    \* The most entries in one message.
  LogMax,      \* A server compacts its log when this many entries are applied.
  PendingMax,  \* The most requests that a leader holds unanswered.
  Nil

\* Only the model checker uses these.
CONSTANTS Script, TermMax, IndexMax, SendsMax, InFlightMax

ASSUME NumServers >= 2 /\ BatchMax >= 1 /\ LogMax >= 1 /\ PendingMax >= 1

\* The deployment derives the periods of the timers from this.
HeartbeatMs == 100

Servers == 1..NumServers
IsQuorum(servers) == 2 * Cardinality(servers) > NumServers
Max(a, b) == IF a > b THEN a ELSE b
Min(a, b) == IF a < b THEN a ELSE b
Zeros == [s \in Servers |-> 0]

(* A log holds the entries after index `base`. The earlier ones are committed and compacted. *)
EmptyLog == [base |-> 0, baseTerm |-> 0, entries |-> <<>>]
LastIndex(l) == l.base + Len(l.entries)
TermAt(l, i) == IF i = l.base THEN l.baseTerm ELSE l.entries[i - l.base].term
LastTerm(l) == TermAt(l, LastIndex(l))
Slice(l, first, last) == SubSeq(l.entries, first - l.base, last - l.base)
\* A compacted entry is committed, so it equals the entry of any current leader.
Holds(l, i, t) == i <= l.base \/ (i <= LastIndex(l) /\ TermAt(l, i) = t)
Compacted(l, i) == [base |-> i, baseTerm |-> TermAt(l, i), entries |-> Slice(l, i + 1, LastIndex(l))]

\* The log with `new` after index `prev`. A late message must not cut off entries that a later one added.
Merged(l, prev, new) ==
  IF new = <<>> \/ Holds(l, prev + Len(new), new[Len(new)].term) THEN l
  ELSE LET kept == Max(prev, l.base)
       IN [l EXCEPT !.entries = Slice(l, l.base + 1, kept) \o SubSeq(new, kept - prev + 1, Len(new))]

(* The state machine. "cad" is compare-and-delete. A deleted key holds Nil. *)
Lookup(f, key) == IF key \in DOMAIN f THEN f[key] ELSE Nil
Succeeds(r, old) ==
  CASE r.op = "put" -> TRUE [] r.op = "create" -> old = Nil [] r.op = "del" -> old # Nil [] OTHER -> old = r.old

(* A node drops a message that has none of these shapes. *)
Text == STRING \cup {Nil}
Writes ==
  [op : {"put", "create"}, key : STRING, value : STRING, client : STRING, seqno : Nat] \cup
  [op : {"del"}, key : STRING, client : STRING, seqno : Nat] \cup
  [op : {"cas"}, key : STRING, old : STRING, value : STRING, client : STRING, seqno : Nat] \cup
  [op : {"cad"}, key : STRING, old : STRING, client : STRING, seqno : Nat]
IsMessage(m) ==
  \/ m \in [type : {"append"}, from : Servers, term : Nat, number : Nat, prev : Nat, prevTerm : Nat, commit : Nat,
            entries : Seq([term : Nat, request : Writes \cup {Nil}])]
  \/ m \in [type : {"appended"}, from : Servers, term : Nat, number : Nat, ok : BOOLEAN, index : Nat]
  \/ m \in [type : {"campaign"}, from : Servers, term : Nat, lastIndex : Nat, lastTerm : Nat]
  \/ m \in [type : {"vote"}, from : Servers, term : Nat]
  \/ m.type = "snapshot" /\
     m \in [type : {"snapshot"}, from : Servers, term : Nat, number : Nat, index : Nat, indexTerm : Nat,
            store : [DOMAIN m.store -> Text], sessions : [DOMAIN m.sessions -> [seqno : Nat, result : BOOLEAN]]]

(* --mpcal raftkvs {
  macro Send(to, message) {
    net[to] := message
  }

  macro Reply(to, value) {
    replies[self] := [client |-> to.client, seqno |-> to.seqno, result |-> value]
  }

  macro Acknowledge(m, success, last) {
    Send(m.from, [type |-> "appended", from |-> self, term |-> term, number |-> m.number,
                  ok |-> success, index |-> last])
  }

  macro SendEntries(peer, count) {
    with (prev = Max(nextIndex[peer] - 1, log.base)) {
      Send(peer, [type |-> "append", from |-> self, term |-> term, number |-> sent[peer], commit |-> commit,
                  prev |-> prev, prevTerm |-> TermAt(log, prev),
                  entries |-> Slice(log, prev + 1, Min(prev + count, LastIndex(log)))])
    }
  }

  macro BecomeFollower() {
    \* A leader's election timer has long expired. Without the reset, it would campaign at once.
    if (role = "leader") { electionTimer[self] := TRUE };
    role := "follower"; votes := {}; due := {}; reads := <<>>; proposed := <<>>;
    nextIndex := Zeros; matchIndex := Zeros; sent := Zeros; acked := Zeros
  }

  macro OnCampaign(m) {
    if (/\ m.term = term
        /\ votedFor \in {Nil, m.from}
        /\ m.lastTerm > LastTerm(log) \/ (m.lastTerm = LastTerm(log) /\ m.lastIndex >= LastIndex(log))) {
      votedFor := m.from;
      electionTimer[self] := TRUE;
      Send(m.from, [type |-> "vote", from |-> self, term |-> term])
    }
  }

  macro OnVote(m) {
    if (m.term = term /\ role = "candidate") {
      votes := votes \cup {m.from};
      if (IsQuorum(votes)) {
        role := "leader"; leader := self; votes := {}; due := {};
        nextIndex := [s \in Servers |-> LastIndex(log) + 1];
        \* Entries of earlier terms commit only through one of this term.
        log.entries := Append(log.entries, [term |-> term, request |-> Nil])
      }
    }
  }

  macro OnAppend(m) {
    if (Holds(log, m.prev, m.prevTerm)) {
      log := Merged(log, m.prev, m.entries);
      commit := Max(commit, Min(m.commit, m.prev + Len(m.entries)));
      Acknowledge(m, TRUE, m.prev + Len(m.entries))
    } else {
      Acknowledge(m, FALSE, IF m.prev > LastIndex(log) THEN LastIndex(log) ELSE commit)
    }
  }

  macro OnSnapshot(m) {
    if (~Holds(log, m.index, m.indexTerm)) {
      log := [base |-> m.index, baseTerm |-> m.indexTerm, entries |-> <<>>];
      store := m.store; sessions := m.sessions; applied := m.index
    };
    commit := Max(commit, m.index);
    Acknowledge(m, TRUE, m.index)
  }

  macro OnAppended(m) {
    if (m.term = term /\ role = "leader") {
      \* A late success still counts. Otherwise a batch that heartbeats always overtake would be resent forever.
      if (m.ok) {
        matchIndex[m.from] := Max(matchIndex[m.from], m.index);
        nextIndex[m.from] := Max(nextIndex[m.from], m.index + 1);
        with (stored = {i \in {matchIndex[s] : s \in Servers} :
                          /\ i > commit
                          /\ TermAt(log, i) = term
                          /\ IsQuorum({s \in Servers : s = self \/ matchIndex[s] >= i})}) {
          if (stored # {}) { commit := CHOOSE i \in stored : \A j \in stored : i >= j }
        }
      } else if (m.number > acked[m.from]) {
        nextIndex[m.from] := Max(matchIndex[m.from], m.index) + 1
      };
      acked[m.from] := Max(acked[m.from], m.number)
    }
  }

  macro Receive(m) {
    if (m.term > term) { term := m.term; votedFor := Nil; leader := Nil; BecomeFollower() };
    if (m.type = "appended") { OnAppended(m) }
    else if (m.type = "campaign") { OnCampaign(m) }
    else if (m.type = "vote") { OnVote(m) }
    else if (m.term < term) { Acknowledge(m, FALSE, 0) }
    else {
      if (role # "follower") { BecomeFollower() };
      leader := m.from;
      electionTimer[self] := TRUE;
      if (m.type = "append") { OnAppend(m) } else { OnSnapshot(m) }
    }
  }

  macro Accept(r) {
    if (role # "leader") {
      if (leader # Nil) { replies[self] := [client |-> r.client, seqno |-> r.seqno, leader |-> leader] }
    } else if (LastIndex(log) - applied + Len(reads) < PendingMax) {
      if (r.op = "get") { reads := Append(reads, [request |-> r, index |-> LastIndex(log), sent |-> sent]) }
      else if (r.client \in DOMAIN sessions /\ sessions[r.client].seqno = r.seqno) {
        Reply(r, sessions[r.client].result)
      } else if (Lookup(proposed, r.client) # r.seqno) {
        \* A retry adds no second entry. Otherwise the retries at a slow leader would slow it down further.
        proposed := (r.client :> r.seqno) @@ proposed;
        log.entries := Append(log.entries, [term |-> term, request |-> r])
      }
    }
  }

  macro Execute(r) {
    \* Two leaders can both append a request. The session makes sure that it is executed once.
    if (r.client \notin DOMAIN sessions \/ sessions[r.client].seqno < r.seqno) {
      with (done = Succeeds(r, Lookup(store, r.key))) {
        if (done) { store := (r.key :> Lookup(r, "value")) @@ store };
        sessions := (r.client :> [seqno |-> r.seqno, result |-> done]) @@ sessions
      }
    };
    if (role = "leader" /\ sessions[r.client].seqno = r.seqno) { Reply(r, sessions[r.client].result) }
  }

  mapping macro Lossy {
    read  { with (m \in BagToSet($variable)) { $variable := $variable (-) SetToBag({m}); yield m } }
    write { either { yield $variable (+) SetToBag({$value}) } or { yield $variable } }
  }

  mapping macro Queue {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }

  \* A timer may expire at any moment. A write restarts it.
  mapping macro Timer {
    read  { with (expired \in BOOLEAN) { yield expired } }
    write { yield $variable }
  }

  archetype Server(ref net[_], ref requests[_], ref replies[_],
                   ref electionTimer[_], ref heartbeatTimer[_], ref snapshotTimer[_])
  variables
    term = 0, votedFor = Nil, role = "follower", leader = Nil,
    log = EmptyLog, commit = 0, applied = 0,
    store = <<>>,
    sessions = <<>>,  \* The last write of each client, and its result.
    votes = {},
    due = {},         \* The peers that still need this round's heartbeat or vote request.
    nextIndex = Zeros, matchIndex = Zeros,
    sent = Zeros,     \* The number of the last batch sent to each peer. Heartbeats repeat it.
    acked = Zeros,    \* The highest number that each peer has answered.
    proposed = <<>>,  \* The number of the last write that this leader has appended for each client.
    reads = <<>>;
  {
    \* A node takes the first enabled branch. It accepts all waiting requests before it replicates, which batches them.
    serve: while (TRUE) {
      either {
        with (m = net[self]) { Receive(m) }
      } or {
        with (r = requests[self]) { Accept(r) }
      } or {
        await applied < commit;
        applied := applied + 1;
        with (r = log.entries[applied - log.base].request) { if (r # Nil) { Execute(r) } };
        \* The store is the snapshot. Half of the entries stay, so that a slow follower does not need it.
        if (applied - log.base >= LogMax) { log := Compacted(log, applied - (LogMax \div 2)) }
      } or {
        await reads # <<>>;
        with (read = Head(reads)) {
          \* A deposed leader would return a stale value. A quorum must answer a message sent after the read arrived.
          await applied >= read.index /\ IsQuorum({s \in Servers : s = self \/ acked[s] > read.sent[s]});
          Reply(read.request, Lookup(store, read.request.key))
        };
        reads := Tail(reads)
      } or {
        await role = "leader";
        \* Each peer has one batch in flight. The next batch grows in the meantime.
        with (peer \in {s \in Servers \ {self} :
                          /\ acked[s] = sent[s]
                          /\ nextIndex[s] <= LastIndex(log) \/ (reads # <<>> /\ reads[Len(reads)].sent[s] = sent[s])}) {
          sent[peer] := sent[peer] + 1;
          if (nextIndex[peer] > log.base) { SendEntries(peer, BatchMax) }
          else {
            \* Heartbeats overtake a large snapshot and are rejected. Without the timer, each would send it again.
            await snapshotTimer[self];
            Send(peer, [type |-> "snapshot", from |-> self, term |-> term, number |-> sent[peer], index |-> applied,
                        indexTerm |-> TermAt(log, applied), store |-> store, sessions |-> sessions])
          }
        }
      } or {
        with (peer \in due) {
          due := due \ {peer};
          if (role = "leader") { SendEntries(peer, 0) }
          else {
            Send(peer, [type |-> "campaign", from |-> self, term |-> term,
                        lastIndex |-> LastIndex(log), lastTerm |-> LastTerm(log)])
          }
        }
      } or {
        await role = "leader";
        await heartbeatTimer[self];
        due := Servers \ {self}
      } or {
        await role # "leader";
        await electionTimer[self];
        term := term + 1; role := "candidate"; votedFor := self; leader := Nil;
        votes := {self}; due := Servers \ {self}
      }
    }
  }

  variables
    network = [s \in Servers |-> EmptyBag],
    input = [s \in Servers |-> <<>>],
    output = [s \in Servers |-> <<>>],
    election = [s \in Servers |-> FALSE],
    heartbeat = [s \in Servers |-> FALSE],
    snapshot = [s \in Servers |-> FALSE];

  fair process (Node \in Servers) ==
    instance Server(ref network[_], ref input[_], ref output[_], ref election[_], ref heartbeat[_], ref snapshot[_])
      mapping network[_] via Lossy
      mapping input[_] via Queue
      mapping output[_] via Queue
      mapping election[_] via Timer
      mapping heartbeat[_] via Timer
      mapping snapshot[_] via Timer;

  \* The client exists only in the model. It follows Script, and may retry at any server.
  process (Client = 0)
  variables step = 1;
  {
    ask: while (step <= Len(Script)) {
      with (s \in Servers) {
        either {
          input[s] := Append(input[s], Script[step].request @@ [client |-> "c", seqno |-> step])
        } or {
          await output[s] # <<>>;
          if (Head(output[s]).seqno = step /\ "result" \in DOMAIN Head(output[s])) { step := step + 1 };
          output[s] := Tail(output[s])
        }
      }
    }
  }
} *)

-----------------------------------------------------------------------------
(* Properties. *)

OneLeaderPerTerm == \A a, b \in Servers : role[a] = "leader" /\ role[b] = "leader" /\ term[a] = term[b] => a = b

\* Entries that two servers have both committed are equal.
CommittedEntriesAgree ==
  \A a, b \in Servers :
    LET first == Max(log[a].base, log[b].base) + 1
        last == Min(commit[a], commit[b])
    IN a < b => Slice(log[a], first, last) = Slice(log[b], first, last)

HasCommitted(s, other) == Holds(log[s], commit[other], TermAt(log[other], commit[other]))

CommittedOnQuorum == \A a \in Servers : IsQuorum({s \in Servers : HasCommitted(s, a)})

LeadersAreComplete == \A a, s \in Servers : role[s] = "leader" /\ term[s] >= term[a] => HasCommitted(s, a)

\* This also covers servers that got their state from a snapshot.
StoresAgree == \A a, b \in Servers : applied[a] = applied[b] => store[a] = store[b] /\ sessions[a] = sessions[b]

\* For one client, linearizability means that each reply is that of a sequential store.
RepliesAreCorrect ==
  \A s \in Servers : \A i \in DOMAIN output[s] :
    LET reply == output[s][i] IN reply.seqno = step /\ "result" \in DOMAIN reply => reply.result = Script[step].result

MessagesAreWellFormed == \A s \in Servers : \A m \in BagToSet(network[s]) : IsMessage(m)

-----------------------------------------------------------------------------
(* Scripts and bounds for the model checker. *)

NoRequests == <<>>
WriteThenRead ==
  << [request |-> [op |-> "create", key |-> "k", value |-> "1"], result |-> TRUE],
     [request |-> [op |-> "get", key |-> "k"], result |-> "1"] >>

RECURSIVE InFlight(_)
InFlight(s) == IF s = 0 THEN 0 ELSE BagCardinality(network[s]) + Len(input[s]) + Len(output[s]) + InFlight(s - 1)

Bounded ==
  /\ InFlight(NumServers) <= InFlightMax
  /\ \A s \in Servers :
       /\ term[s] <= TermMax
       /\ LastIndex(log[s]) <= IndexMax
       /\ Len(reads[s]) <= 1
       /\ \A peer \in Servers : sent[s][peer] <= SendsMax

\* Only server t campaigns in term t, and the client asks only leaders. That leaves room for longer behaviors.
InTurn == \A s \in Servers : (role[s] = "candidate" => term[s] = s) /\ (input[s] # <<>> => role[s] = "leader")

\* An action constraint for small models: the cluster finishes what it has started before anything else happens.
\* Messages can be lost, but not delayed. A leader sends heartbeats only while it waits for a reply.
Prompt ==
  CASE \E s \in Servers : applied[s] < commit[s] -> applied' # applied
    [] InFlight(NumServers) > 0 -> <<network, input, output>>' # <<network, input, output>>
    [] \E s \in Servers : due[s] # {} ->
         \E s \in Servers : \E p \in due[s] : (\A q \in due[s] : p <= q) /\ due'[s] = due[s] \ {p}
    [] OTHER -> \A s \in Servers : role[s] = "leader" /\ due'[s] # {} => acked[s] # sent[s]
=============================================================================
