---- MODULE Queue ----
EXTENDS Naturals, Sequences, TLC
CONSTANT Clients
VARIABLES phase, waiting, served, last

Init == /\ phase = [c \in Clients |-> "idle"]
        /\ waiting = <<>>
        /\ served = {}
        /\ last = 0

Ask(c) == /\ phase[c] = "idle"
          /\ phase' = [phase EXCEPT ![c] = "waiting"]
          /\ waiting' = Append(waiting, [client |-> c, again |-> c \in served])
          /\ last' = Len(waiting)
          /\ UNCHANGED served

Serve == /\ waiting # <<>>
         /\ phase' = [phase EXCEPT ![Head(waiting).client] = "idle"]
         /\ served' = served \cup {Head(waiting).client}
         /\ waiting' = Tail(waiting)
         /\ UNCHANGED last

Next == Serve \/ \E c \in Clients : Ask(c)
Queued == \A i \in 1..Len(waiting) : phase[waiting[i].client] = "waiting"
Interchangeable == Permutations(Clients)
WithoutLast == <<phase, waiting, served>>
====
