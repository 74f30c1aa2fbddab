---- MODULE Booking ----
\* A node votes for one guest per seat, and a ticket needs the votes of a quorum. No seat has two guests.
EXTENDS Naturals
CONSTANTS Nodes, Guests, Quorums
ASSUME Quorums \subseteq SUBSET Nodes /\ \A P, Q \in Quorums : P \cap Q # {}
VARIABLES votes, tickets, voted, tally
vars == <<votes, tickets, voted, tally>>

\* A channel is the set of all packets of one kind that were ever sent.
Channels == <<votes, tickets>>
Vote == [voter : Nodes, seat : Nat, guest : Guests]
Ticket == [seat : Nat, guest : Guests]

\* A variable that is a function of Nodes is local: node n reads and writes only v[n].
Init == /\ votes = {} /\ tickets = {}
        /\ voted = [n \in Nodes |-> [seat \in Nat |-> {}]]
        /\ tally = [n \in Nodes |-> [seat \in Nat |-> {}]]

\* Sends the packet m. A node may repeat its vote.
Cast(n, m) ==
  /\ m.voter = n
  /\ voted[n][m.seat] \subseteq {m.guest}
  /\ voted' = [voted EXCEPT ![n][m.seat] = {m.guest}]
  /\ votes' = votes \cup {m}
  /\ UNCHANGED <<tickets, tally>>

\* Receives the packet m. A guard may not read a channel, so the node keeps a copy.
Count(n, m) ==
  /\ tally' = [tally EXCEPT ![n][m.seat] = @ \cup {m}]
  /\ UNCHANGED <<votes, tickets, voted>>

Backs(S, m) == \E Q \in Quorums : \A a \in Q : [voter |-> a, seat |-> m.seat, guest |-> m.guest] \in S

Issue(n, m) ==
  /\ Backs(tally[n][m.seat], m)
  /\ tickets' = tickets \cup {m}
  /\ UNCHANGED <<votes, voted, tally>>

Next == \E n \in Nodes : \/ \E m \in Vote : Cast(n, m)
                         \/ \E m \in votes : Count(n, m)
                         \/ \E m \in Ticket : Issue(n, m)
Spec == Init /\ [][Next]_vars

Safety == \A a, b \in tickets : a.seat = b.seat => a.guest = b.guest

\* Inference starts from the set of each variable.
TypeOK == /\ votes \subseteq Vote /\ tickets \subseteq Ticket
          /\ voted \in [Nodes -> [Nat -> SUBSET Guests]]
          /\ tally \in [Nodes -> [Nat -> SUBSET votes]]

\* BEGIN INFERRED LEMMAS. "ironkeel prove --infer --write" replaces them.
VotesImpliesVoted == \A m \in votes : m.guest \in voted[m.voter][m.seat] /\ voted[m.voter][m.seat] \subseteq {m.guest}
TicketsImpliesBacks == \A m \in tickets : Backs(votes, m)
Inv == TypeOK /\ Safety /\ VotesImpliesVoted /\ TicketsImpliesBacks
\* END INFERRED LEMMAS
====
