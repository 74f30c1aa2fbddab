------------------------------- MODULE pbkvs -------------------------------
(***************************************************************************)
(* A primary-backup key-value store. An arbiter chooses the primary and    *)
(* its backups. Safety depends neither on the order of messages nor on the *)
(* failure detector. README.md is the tour.                                *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC

CONSTANTS NumNodes, Nil

\* Only the model checker uses these.
CONSTANTS Script, EpochMax, VersionMax, InFlightMax

ASSUME NumNodes >= 2

Nodes == 1..NumNodes
ArbiterId == 1
Replicas == 2..NumNodes
FirstView == [epoch |-> 1, primary |-> 2, members |-> Replicas]

(* The state machine. "cad" is compare-and-delete. A deleted key holds Nil. *)
\* `sessions` has the last request of each client, and its result.
Empty == [version |-> 0, store |-> <<>>, sessions |-> <<>>]
Lookup(f, key) == IF key \in DOMAIN f THEN f[key] ELSE Nil
Succeeds(r, old) ==
  CASE r.op = "put" -> TRUE [] r.op = "create" -> old = Nil [] r.op = "del" -> old # Nil [] OTHER -> old = r.old

Executed(d, r) ==
  IF r.client \in DOMAIN d.sessions /\ d.sessions[r.client].seqno >= r.seqno THEN [d EXCEPT !.version = @ + 1]
  ELSE LET old == Lookup(d.store, r.key)
           result == IF r.op = "get" THEN old ELSE Succeeds(r, old)
       IN [version |-> d.version + 1,
           store |-> IF r.op # "get" /\ result THEN (r.key :> Lookup(r, "value")) @@ d.store ELSE d.store,
           sessions |-> (r.client :> [seqno |-> r.seqno, result |-> result]) @@ d.sessions]

(* A node drops a message that has none of these shapes. *)
Text == STRING \cup {Nil}
Views == [epoch : Nat, primary : Replicas, members : SUBSET Replicas]
Requests ==
  [op : {"put", "create"}, key : STRING, value : STRING, client : STRING, seqno : Nat] \cup
  [op : {"get", "del"}, key : STRING, client : STRING, seqno : Nat] \cup
  [op : {"cas"}, key : STRING, old : STRING, value : STRING, client : STRING, seqno : Nat] \cup
  [op : {"cad"}, key : STRING, old : STRING, client : STRING, seqno : Nat]
IsMessage(m) ==
  \/ m \in [type : {"update"}, epoch : Nat, request : Requests]
  \/ m \in [type : {"stored"}, epoch : Nat, from : Replicas]
  \/ m \in [type : {"view"}, view : Views]
  \/ m \in [type : {"ready"}, epoch : Nat]
  \/ m.type = "state" /\
     m \in [type : {"state"}, view : Views,
            data : [version : Nat, store : [DOMAIN m.data.store -> Text],
                    sessions : [DOMAIN m.data.sessions -> [seqno : Nat, result : Text \cup BOOLEAN]]]]

(* --mpcal pbkvs {
  macro Redirect(r, to) {
    replies[self] := [client |-> r.client, seqno |-> r.seqno, leader |-> to]
  }

  macro StartRound(kind) {
    task := kind; unsent := view.members \ {self}; unconfirmed := unsent
  }

  \* The round that was in flight is abandoned. Its client retries.
  macro Enter(newView) {
    view := newView; pending := Nil; task := "idle"; unsent := {}; unconfirmed := {}
  }

  macro Confirm() {
    net[view.primary] := [type |-> "stored", epoch |-> view.epoch, from |-> self]
  }

  mapping macro Unordered {
    read  { with (m \in BagToSet($variable)) { $variable := $variable (-) SetToBag({m}); yield m } }
    write { yield $variable (+) SetToBag({$value}) }
  }

  mapping macro Queue {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }

  \* The detector may suspect a running replica, and may trust a crashed one.
  mapping macro Unreliable {
    read  { with (answer \in BOOLEAN) { yield answer } }
    write { assert FALSE }
  }

  archetype Arbiter(ref net[_], ref requests[_], ref replies[_], ref suspected[_])
  variables
    latest = FirstView,
    current = Replicas,  \* The members that are known to hold every acknowledged write.
    uninformed = {};
  {
    arbitrate: while (TRUE) {
      either {
        with (m = net[self]) {
          if (m.type = "ready" /\ m.epoch = latest.epoch) { current := latest.members }
        }
      } or {
        with (r = requests[self]) { Redirect(r, latest.primary) }
      } or {
        with (replica \in uninformed) {
          net[replica] := [type |-> "view", view |-> latest];
          uninformed := uninformed \ {replica}
        }
      } or {
        with (replica \in Replicas) {
          if (replica \in latest.members) {
            \* Without the last current replica, acknowledged writes would be lost. The service waits for it instead.
            await current # {replica};
            await suspected[replica];
            current := current \ {replica};
            latest := [epoch |-> latest.epoch + 1, members |-> latest.members \ {replica},
                       primary |-> IF latest.primary = replica THEN CHOOSE s \in current : TRUE ELSE latest.primary]
          } else {
            await ~suspected[replica];
            latest := [latest EXCEPT !.epoch = @ + 1, !.members = @ \cup {replica}]
          };
          uninformed := Replicas
        }
      }
    }
  }

  \* The primary works in rounds. It sends one message to each backup, and waits until all have confirmed it.
  archetype Replica(ref net[_], ref requests[_], ref replies[_])
  variables
    view = FirstView, data = Empty,
    task = "idle",  \* The primary's round: "state" starts a view, and "update" replicates `pending`.
    pending = Nil, unsent = {}, unconfirmed = {};
  {
    serve: while (TRUE) {
      either {
        with (m = net[self]) {
          if (m.type = "view" /\ m.view.epoch > view.epoch) {
            Enter(m.view);
            if (view.primary = self) { StartRound("state") }
          } else if (m.type = "state" /\ m.view.epoch >= view.epoch) {
            Enter(m.view);
            data := m.data;
            Confirm()
          } else if (m.type = "update" /\ m.epoch = view.epoch) {
            \* The test of the epoch fences off a deposed primary: its round never completes.
            data := Executed(data, m.request);
            Confirm()
          } else if (m.type = "stored" /\ m.epoch = view.epoch) {
            unconfirmed := unconfirmed \ {m.from}
          }
        }
      } or {
        with (backup \in unsent) {
          net[backup] := IF task = "state" THEN [type |-> "state", view |-> view, data |-> data]
                         ELSE [type |-> "update", epoch |-> view.epoch, request |-> pending];
          unsent := unsent \ {backup}
        }
      } or {
        await task # "idle" /\ unconfirmed = {};
        if (task = "state") { net[ArbiterId] := [type |-> "ready", epoch |-> view.epoch] }
        else if (data.sessions[pending.client].seqno = pending.seqno) {
          replies[self] := [client |-> pending.client, seqno |-> pending.seqno,
                            result |-> data.sessions[pending.client].result]
        };
        task := "idle"; pending := Nil
      } or {
        await task = "idle";
        with (r = requests[self]) {
          if (view.primary # self) { Redirect(r, view.primary) }
          else {
            \* Reads take a round too. Otherwise a deposed primary would return a stale value.
            data := Executed(data, r);
            pending := r;
            StartRound("update")
          }
        }
      }
    }
  }

  variables
    network = [n \in Nodes |-> EmptyBag],
    input = [n \in Nodes |-> <<>>],
    output = [n \in Nodes |-> <<>>],
    detector = [n \in Replicas |-> FALSE];

  fair process (ArbiterNode = ArbiterId) ==
    instance Arbiter(ref network[_], ref input[_], ref output[_], ref detector[_])
    mapping network[_] via Unordered
    mapping input[_] via Queue
    mapping output[_] via Queue
    mapping detector[_] via Unreliable;

  fair process (ReplicaNode \in Replicas) == instance Replica(ref network[_], ref input[_], ref output[_])
    mapping network[_] via Unordered
    mapping input[_] via Queue
    mapping output[_] via Queue;

  \* The client exists only in the model. It follows Script, and may retry at any replica.
  process (Client = 0)
  variables step = 1;
  {
    ask: while (step <= Len(Script)) {
      with (n \in Replicas) {
        either {
          await \A other \in Replicas : input[other] = <<>> /\ output[other] = <<>>;
          input[n] := <<Script[step].request @@ [client |-> "c", seqno |-> step]>>
        } or {
          await output[n] # <<>>;
          if (Head(output[n]).seqno = step /\ "result" \in DOMAIN Head(output[n])) { step := step + 1 };
          output[n] := Tail(output[n])
        }
      }
    }
  }
} *)

-----------------------------------------------------------------------------
(* Properties. *)

PrimaryIsCurrent == latest.primary \in current /\ current \subseteq latest.members

\* Between rounds, the primary and the backups of its view hold the same data.
BackupsMatchPrimary ==
  \A p, b \in Replicas :
    view[p].primary = p /\ task[p] = "idle" /\ view[b] = view[p] /\ b \in view[p].members => data[b] = data[p]

\* For one client, linearizability means that each reply is that of a sequential store.
RepliesAreCorrect ==
  \A n \in Replicas : \A i \in DOMAIN output[n] :
    LET reply == output[n][i] IN reply.seqno = step /\ "result" \in DOMAIN reply => reply.result = Script[step].result

\* Any replica that the arbiter may promote has executed every request that the client saw complete.
NoWriteIsLost ==
  step > 1 => \A n \in current : "c" \in DOMAIN data[n].sessions /\ data[n].sessions["c"].seqno >= step - 1

MessagesAreWellFormed == \A n \in Nodes : \A m \in BagToSet(network[n]) : IsMessage(m)

-----------------------------------------------------------------------------
(* A script and bounds for the model checker. *)

WriteThenRead ==
  << [request |-> [op |-> "create", key |-> "k", value |-> "1"], result |-> TRUE],
     [request |-> [op |-> "get", key |-> "k"], result |-> "1"] >>

RECURSIVE InFlight(_)
InFlight(n) == IF n = 0 THEN 0 ELSE BagCardinality(network[n]) + Len(input[n]) + Len(output[n]) + InFlight(n - 1)

Bounded ==
  /\ InFlight(NumNodes) <= InFlightMax
  /\ latest.epoch <= EpochMax
  /\ \A n \in Replicas : data[n].version <= VersionMax
=============================================================================
