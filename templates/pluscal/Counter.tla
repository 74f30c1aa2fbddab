---- MODULE Counter ----
EXTENDS Naturals, Sequences
CONSTANT NumNodes
Nodes == 1..NumNodes
Backups == 2..NumNodes

(* --mpcal Counter {
  mapping macro Queue {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }

  archetype Primary(ref net[_], ref requests, ref replies)
  variables count = 0, unsent = {}, unconfirmed = {};
  {
    take: while (TRUE) {
      with (request = requests) { count := count + 1 };
      unsent := Backups; unconfirmed := Backups;
      send: while (unsent # {}) {
        with (backup \in unsent) { net[backup] := count; unsent := unsent \ {backup} }
      };
      wait: while (unconfirmed # {}) {
        with (backup = net[self]) { unconfirmed := unconfirmed \ {backup} }
      };
      reply: replies := count
    }
  }

  archetype Backup(ref net[_])
  variables copy = 0;
  {
    store: while (TRUE) { copy := net[self]; net[1] := self }
  }

  variables network = [n \in Nodes |-> <<>>], input = <<>>, output = <<>>;

  fair process (P = 1) == instance Primary(ref network[_], ref input, ref output)
    mapping network[_] via Queue mapping input via Queue mapping output via Queue;
  fair process (B \in Backups) == instance Backup(ref network[_])
    mapping network[_] via Queue;

  process (Client = 0) { ask: input := <<"increment", "increment">> }
} *)

Replicated == pc[1] = "reply" => \A backup \in Backups : copy[backup] = count
====
