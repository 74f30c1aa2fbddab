------------------------------ MODULE locksvc ------------------------------
(***************************************************************************)
(* A lock that clients can acquire and release at any node. The lock's     *)
(* state is a token, which a manager lends to one node at a time.          *)
(* README.md is the tour.                                                  *)
(***************************************************************************)
EXTENDS Integers, Sequences, FiniteSets, Bags, TLC

CONSTANTS NumNodes, Nil

\* Only the model checker uses these.
CONSTANTS NumClients, RetriesMax

ASSUME NumNodes >= 1

\* Agent n runs on node n. The manager runs beside agent 1.
Agents == 1..NumNodes
ManagerId == 0

(* The token. `sessions` has the last request of each client, and its result. *)
Free == [owner |-> Nil, sessions |-> <<>>]
Executed(t, r) ==
  IF r.client \in DOMAIN t.sessions /\ t.sessions[r.client].seqno >= r.seqno THEN t
  ELSE LET After(owner, result) ==
             [owner |-> owner, sessions |-> (r.client :> [seqno |-> r.seqno, result |-> result]) @@ t.sessions]
       IN CASE r.op = "holder" -> After(t.owner, t.owner)
            [] r.op = "lock" /\ t.owner = Nil -> After(r.owner, TRUE)
            [] r.op = "unlock" /\ t.owner = r.owner -> After(Nil, TRUE)
            [] OTHER -> After(t.owner, FALSE)

(* A node drops a message that has none of these shapes. *)
Owners == STRING \cup {Nil}
IsMessage(m) ==
  \/ m \in [type : {"want"}, from : Agents]
  \/ m \in [type : {"recall"}, loan : Nat]
  \/ m.type = "token" /\
     m \in [type : {"token"}, loan : Nat,
            token : [owner : Owners,
                     sessions : [DOMAIN m.token.sessions -> [seqno : Nat, result : Owners \cup BOOLEAN]]]]

(* --mpcal locksvc {
  macro Answer(r) {
    token := Executed(token, r);
    if (token.sessions[r.client].seqno = r.seqno) {
      replies[self] := [client |-> r.client, seqno |-> r.seqno, result |-> token.sessions[r.client].result]
    }
  }

  mapping macro Unordered {
    read  { with (m \in BagToSet($variable)) { $variable := $variable (-) SetToBag({m}); yield m } }
    write { yield $variable (+) SetToBag({$value}) }
  }

  mapping macro Queue {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }

  archetype Manager(ref net[_])
  variables
    kept = Free,       \* The token, or Nil while it is lent.
    loans = 0,
    borrower = Nil,    \* The agent that has the token and has not been asked to return it.
    waiting = <<>>;
  {
    manage: while (TRUE) {
      either {
        with (m = net[self]) {
          if (m.type = "want") { waiting := Append(waiting, m.from) }
          else if (m.type = "token") { kept := m.token }
        }
      } or {
        await waiting # <<>> /\ kept # Nil;
        loans := loans + 1; borrower := Head(waiting); waiting := Tail(waiting);
        net[borrower] := [type |-> "token", loan |-> loans, token |-> kept];
        kept := Nil
      } or {
        await waiting # <<>> /\ borrower # Nil;
        net[borrower] := [type |-> "recall", loan |-> loans];
        borrower := Nil
      }
    }
  }

  archetype Agent(ref net[_], ref requests[_], ref replies[_])
  variables
    token = Nil, loan = 0,
    recalled = 0,      \* The last loan that the manager recalled. A recall can overtake its token.
    pending = Nil;     \* The request that waits for the token.
  {
    serve: while (TRUE) {
      either {
        \* This branch is first, so that a busy agent cannot keep the token forever.
        await token # Nil /\ recalled = loan;
        net[ManagerId] := [type |-> "token", loan |-> loan, token |-> token];
        token := Nil
      } or {
        with (m = net[self]) {
          if (m.type = "recall") { recalled := m.loan }
          else if (m.type = "token") {
            token := m.token; loan := m.loan;
            Answer(pending);
            pending := Nil
          }
        }
      } or {
        await pending = Nil;
        with (r = requests[self]) {
          if (token # Nil) { Answer(r) }
          else {
            pending := r;
            net[ManagerId] := [type |-> "want", from |-> self]
          }
        }
      }
    }
  }

  variables
    network = [id \in Agents \cup {ManagerId} |-> EmptyBag],
    input = [id \in Agents |-> <<>>],
    output = [id \in Agents |-> <<>>];

  fair process (ManagerProcess = ManagerId) == instance Manager(ref network[_])
    mapping network[_] via Unordered;

  fair process (AgentProcess \in Agents) == instance Agent(ref network[_], ref input[_], ref output[_])
    mapping network[_] via Unordered
    mapping input[_] via Queue
    mapping output[_] via Queue;

  \* The clients exist only in the model. Each tries once to acquire the lock, and releases it if it succeeded.
  \* Client -n asks agent n, and retries at the next agent.
  fair process (Client \in -NumClients..-1)
  variables op = "lock", seqno = 1, retries = 0, holds = FALSE;
  {
    ask: while (op # "stop") {
      holds := FALSE;
      with (agent = ((retries - self - 1) % NumNodes) + 1, name = ToString(self)) {
        input[agent] := Append(input[agent], [op |-> op, owner |-> name, client |-> name, seqno |-> seqno])
      };
      wait: either {
        await retries < RetriesMax;
        retries := retries + 1
      } or {
        with (agent \in Agents, i \in DOMAIN output[agent], reply = output[agent][i]) {
          await reply.client = ToString(self) /\ reply.seqno = seqno;
          assert op = "unlock" => reply.result;
          holds := op = "lock" /\ reply.result;
          op := IF holds THEN "unlock" ELSE "stop"
        };
        output := [agent \in Agents |-> SelectSeq(output[agent], LAMBDA reply : reply.client # ToString(self))];
        seqno := seqno + 1
      }
    }
  }
} *)

-----------------------------------------------------------------------------
(* Properties. *)

Clients == -NumClients..-1

AtMostOneToken == Cardinality({id \in Agents : token[id] # Nil}) + (IF kept = Nil THEN 0 ELSE 1) <= 1

MutualExclusion == \A a, b \in Clients : holds[a] /\ holds[b] => a = b

MessagesAreWellFormed == \A id \in DOMAIN network : \A m \in BagToSet(network[id]) : IsMessage(m)

EveryRequestIsAnswered == <>(\A c \in Clients : pc[c] = "Done")
=============================================================================
