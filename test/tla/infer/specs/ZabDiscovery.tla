---- MODULE ZabDiscovery ----
(* Zab's epoch discovery, without histories. Each peer has a mailbox of     *)
(* tagged tuples <<tag, sender, epoch>>. Majorities are counted. Two peers  *)
(* may propose the same epoch, but at most one of them establishes it.      *)
EXTENDS Naturals, FiniteSets
CONSTANT Peers
ASSUME IsFiniteSet(Peers)
VARIABLES accepted, current, leader, proposed, acks, box
vars == <<accepted, current, leader, proposed, acks, box>>

IsQuorum(S) == 2 * Cardinality(S) > Cardinality(Peers)
Broadcast(m) == box' = [q \in Peers |-> box[q] \cup {m}]

TypeOK ==
  /\ accepted \in [Peers -> Nat]
  /\ current \in [Peers -> Nat]
  /\ leader \in [Peers -> Peers]
  /\ proposed \in [Peers -> Nat]
  /\ acks \in [Peers -> SUBSET Peers]
  /\ box \in [Peers -> SUBSET ({"NEWEPOCH", "ACKEPOCH", "NEWLEADER"} \X Peers \X Nat)]

Init ==
  /\ accepted = [p \in Peers |-> 0]
  /\ current = [p \in Peers |-> 0]
  /\ leader = [p \in Peers |-> p]
  /\ proposed = [p \in Peers |-> 0]
  /\ acks = [p \in Peers |-> {}]
  /\ box = [p \in Peers |-> {}]

\* CEPOCH is one atomic poll: the peer outbids the highest epoch in a quorum.
Discover(p) ==
  \E S \in SUBSET Peers : \E top \in S :
    /\ IsQuorum(S)
    /\ \A q \in S : accepted[q] <= accepted[top]
    /\ accepted[top] >= proposed[p]
    /\ proposed' = [proposed EXCEPT ![p] = accepted[top] + 1]
    /\ acks' = [acks EXCEPT ![p] = {}]
    /\ Broadcast(<<"NEWEPOCH", p, accepted[top] + 1>>)
    /\ UNCHANGED <<accepted, current, leader>>

Receive(p, tag, q, e) ==
  \/ /\ tag = "NEWEPOCH" /\ e > accepted[p]
     /\ accepted' = [accepted EXCEPT ![p] = e]
     /\ box' = [box EXCEPT ![q] = @ \cup {<<"ACKEPOCH", p, e>>}]
     /\ UNCHANGED <<current, leader, proposed, acks>>
  \/ /\ tag = "ACKEPOCH" /\ e = proposed[p]
     /\ acks' = [acks EXCEPT ![p] = @ \cup {q}]
     /\ IF IsQuorum(acks[p] \cup {q}) THEN Broadcast(<<"NEWLEADER", p, e>>) ELSE UNCHANGED box
     /\ UNCHANGED <<accepted, current, leader, proposed>>
  \/ /\ tag = "NEWLEADER" /\ e = accepted[p]
     /\ current' = [current EXCEPT ![p] = e]
     /\ leader' = [leader EXCEPT ![p] = q]
     /\ UNCHANGED <<accepted, proposed, acks, box>>

Next == \E p \in Peers : Discover(p) \/ \E m \in box[p] : Receive(p, m[1], m[2], m[3])
Spec == Init /\ [][Next]_vars

Safety == \A p, q \in Peers : current[p] > 0 /\ current[p] = current[q] => leader[p] = leader[q]
====
