---- MODULE Booking ----
\* A node votes for one guest per seat, and a ticket needs the votes of a quorum. No seat has two guests.
EXTENDS Naturals
CONSTANTS Nodes, Guests, Quorums, None
ASSUME Quorums \subseteq SUBSET Nodes /\ \A P, Q \in Quorums : P \cap Q # {}
ASSUME None \notin Guests
VARIABLES votes, tickets, voted
vars == <<votes, tickets, voted>>

\* A channel is the set of all packets of one kind that were ever sent.
Channels == <<votes, tickets>>
Vote == [voter : Nodes, seat : Nat, guest : Guests]
Ticket == [seat : Nat, guest : Guests]

\* A variable that is a function of Nodes is local: node n reads and writes only v[n].
Init == /\ votes = {} /\ tickets = {}
        /\ voted = [n \in Nodes |-> [seat \in Nat |-> None]]

\* Sends the packet m. A node may repeat its vote.
Cast(n, m) ==
  /\ m.voter = n
  /\ voted[n][m.seat] \in {None, m.guest}
  /\ voted' = [voted EXCEPT ![n][m.seat] = m.guest]
  /\ votes' = votes \cup {m}
  /\ UNCHANGED tickets

\* A guard may ask whether packets exist. A monitor looks for them among those that its node has received.
Backed(m) == \E Q \in Quorums : \A a \in Q : [voter |-> a, seat |-> m.seat, guest |-> m.guest] \in votes

Issue(n, m) ==
  /\ Backed(m)
  /\ tickets' = tickets \cup {m}
  /\ UNCHANGED <<votes, voted>>

Next == \E n \in Nodes : \/ \E m \in Vote : Cast(n, m)
                         \/ \E m \in Ticket : Issue(n, m)
Spec == Init /\ [][Next]_vars

Safety == \A a, b \in tickets : a.seat = b.seat => a.guest = b.guest

\* Inference starts from the set of each variable.
TypeOK == /\ votes \subseteq Vote /\ tickets \subseteq Ticket
          /\ voted \in [Nodes -> [Nat -> Guests \cup {None}]]
\* BEGIN INFERRED LEMMAS. "ironkeel prove --infer --write" replaces them.
VotesGuestIsVoted == \A m \in votes : m.guest = voted[m.voter][m.seat]
TicketsBacked == \A m \in tickets : Backed(m)
Inv == TypeOK /\ Safety /\ VotesGuestIsVoted /\ TicketsBacked
\* END INFERRED LEMMAS
====
