---- MODULE Counter ----
\* Next reaches its actions in each of the ways that a link must follow.
EXTENDS Integers
CONSTANT Starts
ASSUME Starts \subseteq Nat
VARIABLE x
Add(n) == x' = x + n
Move(from, to) == x = from /\ x' = to
Scale(n) == x' = x * n
Reset == x' = 0
Guess == x' \in {1, 2}
Unused == x' = -1
Through(n) == LET limit == 10 IN x < limit /\ Add(n)
Next == \/ \E n \in Nat : Through(n)
        \/ \E <<a, b>> \in Nat \X (0..3) : Move(a, b)
        \/ \E n \in 1..2 : Scale(2 * n)
        \/ IF x > 5 THEN Reset ELSE Guess
Spec == x \in Starts /\ [][Next]_x
Below == 0..x
====
