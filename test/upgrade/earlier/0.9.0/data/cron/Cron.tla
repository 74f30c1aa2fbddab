---- MODULE Cron ----
(* The leader runs a job once per period. Every node counts its runs on disk, and keeps a list of suspected nodes. *)
EXTENDS Integers, Sequences, FiniteSets
CONSTANTS Nodes, RunsMax

(* --mpcal Cron {
  mapping macro Unreliable {
    read  { with (answer \in BOOLEAN) { yield answer } }
    write { skip }
  }

  mapping macro Oracle {
    read  { yield CHOOSE n \in $variable : \A other \in $variable : n <= other }
    write { yield $variable \ {$value} }
  }

  \* An empty channel may yield 0, which tells its reader to do a periodic check.
  mapping macro Hints {
    read  { if ($variable = <<>>) { yield 0 } else { with (h = Head($variable)) { $variable := Tail($variable); yield h } } }
    write { yield Append($variable, $value) }
  }

  archetype Runner(ref period[_], ref leader, ref runs[_], ref check[_], ref pause) {
    run: while (runs[self] < RunsMax) {
      await leader = self /\ period[self];
      runs[self] := runs[self] + 1;
      check[self] := runs[self];
      rest: await pause
    };
    resign: leader := self
  }

  archetype Monitor(ref failed[_], ref check[_]) variables suspects = {}, next = 1; {
    watch: while (TRUE) {
      await check[-self] >= 0;
      suspects := IF failed[next] THEN suspects \cup {next} ELSE suspects \ {next};
      next := (next % Cardinality(Nodes)) + 1
    }
  }

  variables
    timers = [n \in Nodes |-> FALSE], down = [n \in Nodes |-> FALSE], alive = Nodes,
    total = [n \in Nodes |-> 0], hints = [n \in Nodes |-> <<>>];

  fair process (runner \in Nodes) == instance Runner(ref timers[_], ref alive, ref total[_], ref hints[_], FALSE)
    mapping timers[_] via Unreliable
    mapping alive via Oracle
    mapping hints[_] via Hints
    mapping @5 via Unreliable;

  fair process (monitor \in {-n : n \in Nodes}) == instance Monitor(ref down[_], ref hints[_])
    mapping down[_] via Unreliable
    mapping hints[_] via Hints;
} *)

OneLeader == \A a, b \in Nodes : pc[a] = "rest" /\ pc[b] = "rest" => a = b
AllResigned == \A n \in Nodes : pc[n] = "Done" /\ suspects[-n] = Nodes
====
