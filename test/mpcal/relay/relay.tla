------------------------------- MODULE relay -------------------------------
\* Requests pass through a channel and a mailbox to one server. Labels abort after using each kind of resource.
EXTENDS Naturals, Sequences
CONSTANT Fronts
(* --mpcal relay {
  define {
    Server == 0
    IsJob(m) == m \in [from : Fronts, n : Nat, client : STRING, seqno : Nat]
  }
  procedure Count(ref counts[_], from) {
  count:
    counts[self] := [counts[self] EXCEPT ![from] = @ + 1];
    return;
  }
  mapping macro Queue {
    read { await Len($variable) > 0; with (m = Head($variable)) { $variable := Tail($variable); yield m; } }
    write { await Len($variable) < 5; yield Append($variable, $value); }
  }
  mapping macro Length { read { yield Len($variable); } write { assert FALSE; } }
  archetype AFront(ref requests, ref jobs[_], ref taken[_]) {
  take:
    while (TRUE) {
      taken[self] := taken[self] + 1;
      either { jobs[self] := requests; await FALSE; } or { jobs[self] := requests; };
    }
  }
  archetype ASender(front, ref jobs[_], ref net[_]) variable sent = 0; {
  send:
    while (TRUE) {
      with (job = jobs[front]) {
        either { net[Server] := 0; await FALSE; }
        or { net[Server] := [from |-> front, n |-> sent, client |-> job.client, seqno |-> job.seqno]; };
      };
      sent := sent + 1;
    }
  }
  archetype AServer(ref net[_], ref backlog[_], ref replies, ref received[_]) variables m, waiting = 0; {
  serve:
    while (TRUE) {
      waiting := backlog[self];
      either { m := net[self]; await FALSE; } or { m := net[self]; };
      assert m.n = received[self][m.from];
      call Count(ref received[_], m.from);
    answer:
      replies := [client |-> m.client, seqno |-> m.seqno, result |-> m.n];
    }
  }
  variables
    network = [id \in {Server} |-> <<>>], queues = [id \in Fronts |-> <<>>], input = <<>>, output,
    taken = [id \in Fronts |-> 0], received = [id \in {Server} |-> [f \in Fronts |-> 0]];
  process (Front \in Fronts) == instance AFront(ref input, ref queues[_], ref taken[_])
    mapping input via Queue mapping queues[_] via Queue;
  process (Sender \in {10 + f : f \in Fronts}) == instance ASender(Sender - 10, ref queues[_], ref network[_])
    mapping queues[_] via Queue mapping network[_] via Queue;
  process (Main = Server) == instance AServer(ref network[_], ref network[_], ref output, ref received[_])
    mapping @1[_] via Queue mapping @2[_] via Length;
} *)
\* BEGIN TRANSLATION
\* END TRANSLATION
NothingInvented == \A f \in Fronts : received[Server][f] <= sent[10 + f] /\ sent[10 + f] <= taken[f]
=============================================================================
