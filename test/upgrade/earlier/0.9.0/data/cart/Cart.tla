---- MODULE Cart ----
(* Shoppers on different nodes fill one cart without waiting for each other. A counter tells when all have finished. *)
EXTENDS Integers, FiniteSets
CONSTANT Shoppers

RECURSIVE Sum(_, _)
Sum(f, keys) == IF keys = {} THEN 0 ELSE LET k == CHOOSE k \in keys : TRUE IN f[k] + Sum(f, keys \ {k})
MergeCounts(a, b) == [s \in Shoppers |-> IF a[s] > b[s] THEN a[s] ELSE b[s]]

\* A replica of the cart holds tagged additions, and those of them that a removal has seen.
Items(replica) == {addition.item : addition \in replica.added \ replica.removed}

(* --mpcal Cart {
  mapping macro Counter {
    read  { yield Sum($variable, Shoppers) }
    write { yield [$variable EXCEPT ![self] = @ + $value] }
  }

  mapping macro AddWinsSet {
    read  { yield Items($variable) }
    write {
      if ($value.cmd = "add") {
        $variable.added := $variable.added \cup {[item |-> $value.elem, tag |-> <<self, Cardinality($variable.added)>>]}
      } else {
        $variable.removed := $variable.removed \cup {addition \in $variable.added : addition.item = $value.elem}
      }
    }
  }

  archetype Shopper(ref cart[_], ref finished[_]) {
    browse: cart[self] := [cmd |-> "add", elem |-> self];
            cart[self] := [cmd |-> "add", elem |-> -self];
    regret: cart[self] := [cmd |-> "remove", elem |-> -self];
    finish: finished[self] := 1;
    pay:    await finished[self] = Cardinality(Shoppers) /\ cart[self] = Shoppers
  }

  variables
    carts = [s \in Shoppers |-> [added |-> {}, removed |-> {}]],
    counts = [s \in Shoppers |-> [other \in Shoppers |-> 0]];

  fair process (shopper \in Shoppers) == instance Shopper(ref carts[_], ref counts[_])
    mapping carts[_] via AddWinsSet
    mapping counts[_] via Counter;

  fair process (Gossip = 0) {
    merge: while (TRUE) {
      with (to \in Shoppers, from \in Shoppers) {
        either { counts[to] := MergeCounts(counts[to], counts[from]) }
        or { carts[to] := [part \in {"added", "removed"} |-> carts[to][part] \cup carts[from][part]] }
      }
    }
  }
} *)

AllDone == \A s \in Shoppers : pc[s] = "Done"
====
