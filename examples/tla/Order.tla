---- MODULE Order ----
EXTENDS Naturals
(* --mpcal Order {
  mapping macro Unordered {
    read  { with (m \in $variable) { $variable := $variable \ {m}; yield m } }
    write { yield $variable \cup {$value} }
  }
  archetype Sender(ref net[_], peer) {
    send: net[peer] := 1; net[peer] := 2
  }
  archetype Receiver(ref net[_]) {
    receive: assert net[self] = 1
  }
  variables network = [id \in 1..2 |-> {}];
  fair process (S = 1) == instance Sender(ref network[_], 2) mapping network[_] via Unordered;
  fair process (R = 2) == instance Receiver(ref network[_]) mapping network[_] via Unordered;
} *)
====
