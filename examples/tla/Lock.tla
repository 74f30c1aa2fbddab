---- MODULE Lock ----
\* The lock has one holder in each epoch, and a node claims only the epochs in which it was the holder.
EXTENDS Naturals, Sequences
CONSTANTS Nodes, First
ASSUME First \in Nodes
VARIABLE history

Init == history = << [epoch |-> 1, holder |-> First] >>
Grant(node) == history' = Append(history, [epoch |-> Len(history) + 1, holder |-> node])
Next == \E node \in Nodes : Grant(node)
Spec == Init /\ [][Next]_history

ClaimsEpoch(message) == message.tag = "locked" \/ (message.tag = "status" /\ (message.holds \/ message.epoch > 0))

Justified(packet) ==
  packet.source \in Nodes /\ ClaimsEpoch(packet.message) =>
    /\ packet.message.epoch \in DOMAIN history
    /\ history[packet.message.epoch].holder = packet.source
====
