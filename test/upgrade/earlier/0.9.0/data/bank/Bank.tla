---- MODULE Bank ----
(* Tellers on different nodes move money between shared accounts, and number their transfers from a shared counter. *)
EXTENDS Integers, FiniteSets
CONSTANTS Tellers, Rounds

(* --mpcal Bank {
  archetype Teller(ref balance[_], ref counter) variables tickets = {}; {
    work: while (Cardinality(tickets) < Rounds) {
      balance["savings"] := balance["savings"] - self;
      balance["checking"] := balance["checking"] + self;
      counter := counter + 1;
      tickets := tickets \cup {counter};
      audit: assert balance["savings"] + balance["checking"] = 100
    };
    wait: await counter = Rounds * Cardinality(Tellers)
  }

  variables accounts = [savings |-> 100, checking |-> 0], transfers = 0;

  fair process (teller \in Tellers) == instance Teller(ref accounts[_], ref transfers);
} *)

TicketsAreUnique == \A a, b \in Tellers : a # b => tickets[a] \cap tickets[b] = {}
AllDone == \A t \in Tellers : pc[t] = "Done"
====
