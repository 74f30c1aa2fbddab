------------------------------- MODULE dqueue -------------------------------
(***************************************************************************)
(* A FIFO queue with a copy on every node. The nodes form a chain, as in   *)
(* chain replication (van Renesse and Schneider, 2004). README.md is the   *)
(* tour.                                                                   *)
(***************************************************************************)
EXTENDS Integers, Sequences, TLC

CONSTANTS NumNodes, Nil

\* Only the model checker uses these.
CONSTANTS NumItems, RetriesMax

ASSUME NumNodes >= 2

Nodes == 1..NumNodes
HeadId == 1
Successor(n) == (n % NumNodes) + 1

(* The state machine. `sessions` has the last request of each client, and its result. *)
Empty == [items |-> <<>>, sessions |-> <<>>]
Executed(d, r) ==
  IF r.client \in DOMAIN d.sessions /\ d.sessions[r.client].seqno >= r.seqno THEN d
  ELSE LET After(items, result) ==
             [items |-> items, sessions |-> (r.client :> [seqno |-> r.seqno, result |-> result]) @@ d.sessions]
       IN CASE r.op = "enqueue" -> After(Append(d.items, r.item), TRUE)
            [] d.items = <<>> -> After(<<>>, Nil)
            [] OTHER -> After(Tail(d.items), Head(d.items))

(* A node drops a message that has none of these shapes. *)
Requests ==
  [op : {"enqueue"}, item : STRING, client : STRING, seqno : Nat] \cup [op : {"dequeue"}, client : STRING, seqno : Nat]
IsMessage(m) ==
  \/ m \in [position : Nat, request : Requests]
  \/ m \in [position : Nat, reply : [client : STRING, seqno : Nat, result : STRING \cup {TRUE, Nil}]]

(* --mpcal dqueue {
  \* Executes a request, and passes it on. The last node sends the reply to the head instead.
  macro Apply(r) {
    data := Executed(data, r);
    position := position + 1;
    if (self < NumNodes) { net[Successor(self)] := [position |-> position, request |-> r] }
    else if (data.sessions[r.client].seqno = r.seqno) {
      net[HeadId] := [position |-> position,
                      reply |-> [client |-> r.client, seqno |-> r.seqno, result |-> data.sessions[r.client].result]]
    }
  }

  \* Each mailbox has one sender, so the order of one link is the order of the whole mailbox.
  mapping macro Fifo {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }

  archetype Link(ref net[_], ref requests[_], ref replies[_])
  variables data = Empty, position = 0;
  {
    serve: while (TRUE) {
      either {
        with (m = net[self]) {
          if (self = HeadId) { replies[self] := m.reply }
          else {
            assert m.position = position + 1;
            Apply(m.request)
          }
        }
      } or {
        with (r = requests[self]) {
          if (self = HeadId) { Apply(r) }
          else { replies[self] := [client |-> r.client, seqno |-> r.seqno, leader |-> HeadId] }
        }
      }
    }
  }

  variables network = [n \in Nodes |-> <<>>], input = [n \in Nodes |-> <<>>], output = [n \in Nodes |-> <<>>];

  fair process (Node \in Nodes) == instance Link(ref network[_], ref input[_], ref output[_])
    mapping network[_] via Fifo
    mapping input[_] via Fifo
    mapping output[_] via Fifo;

  \* The clients exist only in the model. One enqueues NumItems items, and the other dequeues as often.
  fair process (Client \in {-1, -2})
  variables seqno = 1, retries = 0, results = <<>>,
            name = IF self = -1 THEN "producer" ELSE "consumer";
  {
    ask: while (seqno <= NumItems) {
      input[HeadId] := Append(input[HeadId], [client |-> name, seqno |-> seqno] @@
        IF name = "producer" THEN [op |-> "enqueue", item |-> ToString(seqno)] ELSE [op |-> "dequeue"]);
      wait: either {
        await retries < RetriesMax;
        retries := retries + 1
      } or {
        with (mine = SelectSeq(output[HeadId], LAMBDA reply : reply.client = name /\ reply.seqno = seqno)) {
          await mine # <<>>;
          results := Append(results, mine[1].result)
        };
        output[HeadId] := SelectSeq(output[HeadId], LAMBDA reply : reply.client # name);
        seqno := seqno + 1
      }
    }
  }
} *)

-----------------------------------------------------------------------------
(* Properties. *)

\* No node is ahead of its predecessor, and nodes at the same position hold the same queue.
CopiesAgree ==
  \A n \in Nodes \ {HeadId} :
    /\ position[n] <= position[n - 1]
    /\ position[n] = position[n - 1] => data[n] = data[n - 1]

\* The consumer gets the items in order, with no gap and no repetition.
FirstInFirstOut ==
  LET taken == SelectSeq(results[-2], LAMBDA result : result # Nil) IN \A i \in DOMAIN taken : taken[i] = ToString(i)

\* A client sees a result only after every node has executed its request.
RepliesAreReplicated ==
  \A c \in {-1, -2}, n \in Nodes :
    seqno[c] > 1 => name[c] \in DOMAIN data[n].sessions /\ data[n].sessions[name[c]].seqno >= seqno[c] - 1

MessagesAreWellFormed == \A n \in Nodes : \A i \in DOMAIN network[n] : IsMessage(network[n][i])

EveryRequestIsAnswered == <>(\A c \in {-1, -2} : pc[c] = "Done")
=============================================================================
