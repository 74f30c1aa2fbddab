---- MODULE Pages ----
(* A server answers requests with the contents of files. The resource behind `files` is files.ts. *)
EXTENDS Sequences
CONSTANTS Names, Texts, Missing

(* --mpcal Pages {
  mapping macro Queue {
    read  { await $variable # <<>>; with (first = Head($variable)) { $variable := Tail($variable); yield first } }
    write { yield Append($variable, $value) }
  }

  \* Another program may change a file at any time.
  mapping macro File {
    read  { with (contents \in Texts \cup {Missing}) { yield contents } }
    write { assert FALSE }
  }

  archetype Server(ref requests, ref replies, ref files[_]) {
    serve: while (TRUE) {
      with (request = requests) {
        if (request.name \in Names) { replies := files[request.name] } else { replies := Missing }
      }
    }
  }

  variables input = <<[name |-> "index"]>>, output = <<>>, disk = [name \in Names |-> Missing];

  fair process (server = 1) == instance Server(ref input, ref output, ref disk[_])
    mapping input via Queue
    mapping output via Queue
    mapping disk[_] via File;
} *)
====
