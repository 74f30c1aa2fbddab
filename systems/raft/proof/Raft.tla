---- MODULE Raft ----
\* Raft's election safety and log matching, for a fixed set of voters. A log is a set of entries, including the
\* compacted ones, and each entry names the term of its predecessor. `votes` and `entries` are all that were ever sent.
\* `leaders` and `led` are ghost state: the leader of each term, and its log. RaftCommit adds commitment.
EXTENDS Naturals
CONSTANTS Servers, Quorums, Values
ASSUME Quorums \subseteq SUBSET Servers
ASSUME \A P, Q \in Quorums : P \cap Q # {}
VARIABLES term, votedFor, leading, log, votes, entries, leaders, led
vars == <<term, votedFor, leading, log, votes, entries, leaders, led>>
Terms == Nat
Indexes == Nat
Entry == [index : Indexes, term : Terms, prev : Terms, val : Values]

Init == /\ term = [s \in Servers |-> 0] /\ votedFor = [s \in Servers |-> {}] /\ log = [s \in Servers |-> {}]
        /\ leading = {} /\ votes = {} /\ entries = {} /\ leaders = {} /\ led = {}

EnterTerm(s, t) ==
  /\ t > term[s]
  /\ term' = [term EXCEPT ![s] = t]
  /\ votedFor' = [votedFor EXCEPT ![s] = {}]
  /\ leading' = leading \ {s}
  /\ UNCHANGED <<log, votes, entries, leaders, led>>

Vote(s, c) ==
  /\ term[s] > 0
  /\ votedFor[s] \subseteq {c}
  /\ votedFor' = [votedFor EXCEPT ![s] = {c}]
  /\ votes' = votes \cup {[from |-> s, to |-> c, term |-> term[s]]}
  /\ UNCHANGED <<term, leading, log, entries, leaders, led>>

HasWon(s, t) == \E Q \in Quorums : \A v \in Q : [from |-> v, to |-> s, term |-> t] \in votes

\* A server that has stepped down does not lead again in the same term.
Elect(s) ==
  /\ HasWon(s, term[s])
  /\ [server |-> s, term |-> term[s]] \notin leaders
  /\ leading' = leading \cup {s}
  /\ leaders' = leaders \cup {[server |-> s, term |-> term[s]]}
  /\ led' = led \cup {[term |-> term[s], entry |-> e] : e \in log[s]}
  /\ UNCHANGED <<term, votedFor, log, votes, entries>>

StepDown(s) == leading' = leading \ {s} /\ UNCHANGED <<term, votedFor, log, votes, entries, leaders, led>>

Follows(e, others) == (e.index = 1 /\ e.prev = 0) \/ \E f \in others : f.index + 1 = e.index /\ f.term = e.prev

Create(s, e) ==
  /\ s \in leading /\ e.term = term[s]
  /\ Follows(e, log[s]) /\ \A f \in log[s] : f.index < e.index
  /\ log' = [log EXCEPT ![s] = @ \cup {e}]
  /\ entries' = entries \cup {e}
  /\ led' = led \cup {[term |-> e.term, entry |-> e]}
  /\ UNCHANGED <<term, votedFor, leading, votes, leaders>>

\* A follower takes an entry from an append or a snapshot, and drops the entries that conflict with it.
Copy(s, e) ==
  /\ s \notin leading
  /\ Follows(e, log[s])
  /\ log' = [log EXCEPT ![s] = {f \in @ : f.index < e.index} \cup {e}]
  /\ UNCHANGED <<term, votedFor, leading, votes, entries, leaders, led>>

Next == \E s \in Servers : \/ Elect(s) \/ StepDown(s)
                           \/ \E t \in Terms : EnterTerm(s, t)
                           \/ \E c \in Servers : Vote(s, c)
                           \/ \E e \in Entry : Create(s, e)
                           \/ \E e \in entries : Copy(s, e)
Spec == Init /\ [][Next]_vars

ElectionSafety == \A k, l \in leaders : k.term = l.term => k.server = l.server
LogMatching == \A s, t \in Servers : \A e \in log[s], f \in log[t] :
  e.index = f.index /\ e.term = f.term => \A g \in log[s] : g.index <= e.index => g \in log[t]
Safety == ElectionSafety /\ LogMatching

TypeOK == /\ term \in [Servers -> Terms] /\ votedFor \in [Servers -> SUBSET Servers] /\ leading \subseteq Servers
          /\ entries \subseteq Entry /\ log \in [Servers -> SUBSET entries]
          /\ votes \subseteq [from : Servers, to : Servers, term : Terms]
          /\ leaders \subseteq [server : Servers, term : Terms] /\ led \subseteq [term : Terms, entry : entries]
Led(t, e) == [term |-> t, entry |-> e] \in led
VotesAreKept == \A v \in votes : v.term <= term[v.from] /\ (v.term = term[v.from] => v.to \in votedFor[v.from])
OneVote == \A v, w \in votes : v.from = w.from /\ v.term = w.term => v.to = w.to
LeadersHaveWon == \A l \in leaders : HasWon(l.server, l.term)
LeadersAreKnown == \A s \in leading : [server |-> s, term |-> term[s]] \in leaders
LedHasLeader == \A x \in led : \E l \in leaders : l.term = x.term
LeaderHasLed == \A s \in leading, e \in entries : e \in log[s] <=> Led(term[s], e)
CreatorHasLed == \A e \in entries : e.index > 0 /\ Led(e.term, e)
OnePerIndex == \A x, y \in led : x.term = y.term /\ x.entry.index = y.entry.index => x = y
PredecessorHadLeader == \A e \in entries : e.index > 1 => \E l \in leaders : l.term = e.prev
PredecessorIsKept == \A e \in entries, s \in leading : e.prev = term[s] => Follows(e, log[s])
PrefixIsInherited == \A e, f \in entries : f.index < e.index => (Led(e.term, f) <=> Led(e.prev, f))
LogsArePrefixes == \A s \in Servers : \A e \in log[s], f \in entries :
  f.index <= e.index => (f \in log[s] <=> Led(e.term, f))
FirstHasNoPredecessor == \A e \in entries : e.index = 1 => e.prev = 0
Inv == /\ TypeOK /\ VotesAreKept /\ OneVote /\ LeadersHaveWon /\ ElectionSafety /\ LeadersAreKnown /\ LedHasLeader
       /\ LeaderHasLed /\ CreatorHasLed /\ OnePerIndex /\ FirstHasNoPredecessor /\ PredecessorHadLeader
       /\ PredecessorIsKept /\ PrefixIsInherited /\ LogsArePrefixes

\* link.ts compares these with the protocol.
Server(s) == [term |-> term[s], votedFor |-> votedFor[s], leads |-> s \in leading]
LastEntries(s, from) == {[index |-> e.index, term |-> e.term] : e \in {f \in log[s] : f.index >= from}}

\* Bounds the model checker's search.
Small == \A v, w \in votes : v.term = w.term <=> v.to = w.to
====
