---- MODULE Register ----
\* One Paxos register of WormSpace. Unlike in classic Paxos, a ballot may carry several values, because a token may be
\* used twice and any writer may use ballot 0. `vote[a]` holds at most one proposal. `promises`, `proposals` and
\* `accepted` are all packets that were ever sent, and `written` has the values that calls have returned.
EXTENDS Naturals
CONSTANTS Servers, Quorums, Values
ASSUME Quorums \subseteq SUBSET Servers
ASSUME \A P, Q \in Quorums : P \cap Q # {}
VARIABLES promised, vote, trimmed, promises, proposals, accepted, written
vars == <<promised, vote, trimmed, promises, proposals, accepted, written>>
Ballots == Nat
Proposal == [bal : Ballots, val : Values]

Init == /\ promised = [a \in Servers |-> 0] /\ vote = [a \in Servers |-> {}] /\ accepted = [a \in Servers |-> {}]
        /\ trimmed = {} /\ promises = {} /\ proposals = {} /\ written = {}

\* A promise for a whole segment may be lower than the promise for this register.
Promise(a, b) ==
  /\ a \notin trimmed
  /\ promised' = [promised EXCEPT ![a] = IF b > @ THEN b ELSE @]
  /\ promises' = promises \cup {[server |-> a, bal |-> b, votes |-> vote[a]]}
  /\ UNCHANGED <<vote, trimmed, proposals, accepted, written>>

\* A quorum promised ballot `b`, and reported no vote from ballot `c` on.
NoneFrom(b, c) == \E Q \in Quorums : \A a \in Q : \E m \in promises :
  m.server = a /\ m.bal = b /\ \A v \in m.votes : v.bal < c

\* The promises for ballot `b` show that no quorum can have accepted `q`.
HasLost(b, q) == \A Q \in Quorums : \E m \in promises :
  m.server \in Q /\ m.bal = b /\ \A v \in m.votes : v.bal <= q.bal /\ v # q

Propose(p) ==
  /\ \/ p.bal = 0
     \/ NoneFrom(p.bal, 0)
     \/ \E v \in proposals : /\ v.val = p.val /\ NoneFrom(p.bal, v.bal + 1)
                             /\ \A q \in proposals : q.bal = v.bal /\ q.val # v.val => HasLost(p.bal, q)
  /\ proposals' = proposals \cup {p}
  /\ UNCHANGED <<promised, vote, trimmed, promises, accepted, written>>

Accept(a, p) ==
  /\ a \notin trimmed
  /\ p.bal >= promised[a]
  /\ \A v \in vote[a] : v.bal = p.bal => v = p
  /\ promised' = [promised EXCEPT ![a] = p.bal]
  /\ vote' = [vote EXCEPT ![a] = {p}]
  /\ accepted' = [accepted EXCEPT ![a] = @ \cup {p}]
  /\ UNCHANGED <<trimmed, promises, proposals, written>>

\* The server deletes its copy. No action reads its promise or its vote afterwards.
Trim(a) == trimmed' = trimmed \cup {a} /\ UNCHANGED <<promised, vote, promises, proposals, accepted, written>>

IsChosen(v) == \E p \in proposals, Q \in Quorums : p.val = v /\ \A a \in Q : p \in accepted[a]
Return(v) ==
  /\ IsChosen(v)
  /\ written' = written \cup {v}
  /\ UNCHANGED <<promised, vote, trimmed, promises, proposals, accepted>>

Next == \/ \E a \in Servers : Trim(a) \/ (\E b \in Ballots : Promise(a, b)) \/ (\E p \in proposals : Accept(a, p))
        \/ \E p \in Proposal : Propose(p)
        \/ \E v \in Values : Return(v)
Spec == Init /\ [][Next]_vars

Safety == \A v, w \in written : v = w
Abstract == INSTANCE WriteOnce
Refinement == Abstract!Spec

TypeOK == /\ promised \in [Servers -> Ballots] /\ trimmed \subseteq Servers /\ written \subseteq Values
          /\ proposals \subseteq Proposal
          /\ vote \in [Servers -> SUBSET proposals] /\ accepted \in [Servers -> SUBSET proposals]
          /\ promises \subseteq [server : Servers, bal : Ballots, votes : SUBSET proposals]
Covers(votes, p) == p \in votes \/ \E v \in votes : v.bal > p.bal
VotesAreBelow == \A a \in Servers : \A p \in accepted[a] \cup vote[a] : p.bal <= promised[a]
OneVotePerBallot == \A a \in Servers : \A p, q \in accepted[a] : p.bal = q.bal => p = q
VoteIsLatest == \A a \in Servers : \A p \in accepted[a] : Covers(vote[a], p)
PromisesAreKept == \A m \in promises : m.bal <= promised[m.server]
PromisesAreComplete == \A m \in promises : \A p \in accepted[m.server] : p.bal < m.bal => Covers(m.votes, p)
ProposalsAreSafe == \A p \in proposals, q \in Proposal, Q \in Quorums :
  q.bal < p.bal /\ q.val # p.val => \E a \in Q : promised[a] > q.bal /\ q \notin accepted[a]
WrittenIsChosen == \A v \in written : IsChosen(v)
Inv == /\ TypeOK /\ VotesAreBelow /\ OneVotePerBallot /\ VoteIsLatest /\ PromisesAreKept /\ PromisesAreComplete
       /\ ProposalsAreSafe /\ WrittenIsChosen

\* link.ts compares this with the protocol.
Cell(a) == [promised |-> promised[a], vote |-> vote[a]]

\* Bounds the model checker's search.
Small == trimmed = {} /\ \A m \in promises : m.bal > 0
====
