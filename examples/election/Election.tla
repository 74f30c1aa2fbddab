---- MODULE Election ----
\* A node votes at most once in a term, and wins a term with the votes of a quorum. No term has two winners.
EXTENDS Naturals
CONSTANTS Nodes, Quorums
ASSUME Quorums \subseteq SUBSET Nodes /\ \A P, Q \in Quorums : P \cap Q # {}
VARIABLES votes, wins, voted, tally
Channels == <<votes, wins>>
Vote == [voter : Nodes, candidate : Nodes, term : Nat]
Win == [node : Nodes, term : Nat]

Init == votes = {} /\ wins = {} /\ voted = [n \in Nodes |-> 0] /\ tally = [n \in Nodes |-> {}]

Cast(n, m) ==
  /\ m.voter = n
  /\ m.term > voted[n]
  /\ voted' = [voted EXCEPT ![n] = m.term]
  /\ votes' = votes \cup {m}
  /\ UNCHANGED <<wins, tally>>

\* A guard may not read `votes`, so the node copies what it receives. It keeps one vote of each voter.
Count(n, m) ==
  /\ tally' = [tally EXCEPT ![n] = {v \in @ : v.voter # m.voter} \cup {m}]
  /\ UNCHANGED <<votes, wins, voted>>

Elects(S, m) == \E Q \in Quorums : \A a \in Q : [voter |-> a, candidate |-> m.node, term |-> m.term] \in S

Announce(n, m) ==
  /\ m.node = n
  /\ Elects(tally[n], m)
  /\ wins' = wins \cup {m}
  /\ UNCHANGED <<votes, voted, tally>>

Next == \E n \in Nodes : \/ \E m \in Vote : Cast(n, m)
                         \/ \E m \in votes : Count(n, m)
                         \/ \E m \in Win : Announce(n, m)
Spec == Init /\ [][Next]_<<votes, wins, voted, tally>>

TypeOK == votes \subseteq Vote /\ wins \subseteq Win /\ voted \in [Nodes -> Nat] /\ tally \in [Nodes -> SUBSET votes]
VotesAreKept == \A v \in votes : v.term <= voted[v.voter]
OneVote == \A v, w \in votes : v.voter = w.voter /\ v.term = w.term => v = w
WinsAreElected == \A m \in wins : Elects(votes, m)
Inv == TypeOK /\ VotesAreKept /\ OneVote /\ WinsAreElected
OneWinner == \A a, b \in wins : a.term = b.term => a.node = b.node
====
