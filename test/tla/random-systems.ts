/** Small random systems, as TLA+ specs and as functions, with a naive search that uses no reduction and no hash. */
import type { Random } from '../../src/checks/simulator/random.js';

/** No step reads `last` or `faults`, and the constraint allows no fault, so a view may omit both. */
export interface State {
  readonly pc: readonly number[];
  readonly flag: number;
  readonly last: number;
  readonly faults: number;
}

interface Rule {
  readonly from: number;
  readonly to: number;
  readonly flags: readonly number[];
  readonly toggles: number;
  readonly faults: number;
  readonly fairness: 'WF' | 'SF' | undefined;
}

/** Some process is at `pc`, and the flag has this value. */
interface Situation {
  readonly pc: number;
  readonly flag: number;
}

export interface System {
  readonly processes: readonly number[];
  readonly rules: readonly Rule[];
  /** The invariant excludes this situation, with this number of faults. */
  readonly bad: Situation & { readonly faults: number };
  readonly premise: Situation;
  readonly goal: number;
  /** The rule whose steps the action constraint excludes, or -1. */
  readonly excluded: number;
}

export const randomSystem = (random: Random, hasFaults: boolean, excludes: boolean): System => {
  const situation = (): Situation => ({ pc: random.int(0, 2), flag: random.int(0, 1) });
  const faults = (): number => (hasFaults ? random.pick([0, 0, 0, 1, 2]) : 0);
  const rules: Rule[] = [];
  for (const from of [0, 1, 2]) {
    // Two rules often have the same visible effect, which is where a view loses states and edges.
    const effect = (): Pick<Rule, 'to' | 'toggles'> => ({ to: random.int(0, 2), toggles: random.int(0, 1) });
    const first = { ...effect(), to: (from + random.int(1, 2)) % 3 };
    for (const own of [first, random.pick([first, effect()])]) {
      const fairness = (['WF', 'SF', undefined] as const)[random.int(0, 2)];
      rules.push({ from, ...own, flags: random.pick([[0], [1], [0, 1], [0, 1]]), faults: faults(), fairness });
    }
  }
  return {
    processes: random.pick([
      [0, 1],
      [0, 1],
      [0, 1, 2],
    ]),
    rules,
    bad: { ...situation(), faults: faults() },
    premise: situation(),
    goal: random.int(0, 2),
    excluded: excludes ? random.int(0, 5) : -1,
  };
};

export const moduleBody = ({ rules, bad, premise, goal, excluded }: System): string => {
  const actions = rules.map(
    ({ from, to, flags, toggles, faults }, i) =>
      String.raw`A${i}(p) == pc[p] = ${from} /\ flag \in {${flags.join()}} /\ pc' = [pc EXCEPT ![p] = ${to}]
        /\ flag' = (flag + ${toggles}) % 2 /\ last' = ${i} /\ faults' = faults + ${faults}`,
  );
  const conditions = rules.map(({ fairness }, i) => (fairness === undefined ? '' : ` /\\ ${fairness}_View(A${i}(p))`));
  return String.raw`EXTENDS Integers, TLC
CONSTANT P
VARIABLES last, pc, flag, faults
View == <<pc, flag>>
${actions.join('\n')}
Next == \E p \in P : ${rules.map((_, i) => `A${i}(p)`).join(' \\/ ')}
Unfair == pc = [p \in P |-> 0] /\ flag = 0 /\ last = 0 /\ faults = 0 /\ [][Next]_<<View, last, faults>>
Fairness == \A p \in P : TRUE${conditions.join('')}
Fair == Unfair /\ Fairness
At(n) == \E p \in P : pc[p] = n
Inv == ~(At(${bad.pc}) /\ flag = ${bad.flag} /\ faults = ${bad.faults})
Live == (At(${premise.pc}) /\ flag = ${premise.flag}) ~> At(${goal})
IfFair == Fairness => Live
Bound == faults = 0
Allowed == last' # ${excluded}
Symmetry == Permutations(P)`;
};

export const initialOf = ({ processes }: System): State => ({
  pc: processes.map(() => 0),
  flag: 0,
  last: 0,
  faults: 0,
});

export const isIn = (state: State, { pc, flag }: Situation): boolean => state.pc.includes(pc) && state.flag === flag;

export const isBad = ({ bad }: System, state: State): boolean => isIn(state, bad) && state.faults === bad.faults;

export const viewOf = ({ pc, flag }: State): string => `${pc.join('')} ${flag}`;

export const textOf = (state: State): string => `${viewOf(state)} ${state.last} ${state.faults}`;

/** One rule of one process. `enabled` and `taken` ignore the steps that leave the view as it is. */
export interface Instance {
  readonly fairness: Rule['fairness'];
  readonly next: (state: State) => State | undefined;
  readonly enabled: (state: State) => boolean;
  readonly taken: (before: State, after: State) => boolean;
}

export const instancesOf = ({ processes, rules }: System): Instance[] =>
  processes.flatMap((p) =>
    rules.map(({ from, to, flags, toggles, faults, fairness }, last): Instance => {
      const applies = (s: State): boolean => s.pc[p] === from && flags.includes(s.flag);
      const after = (s: State): State => ({
        pc: s.pc.with(p, to),
        flag: (s.flag + toggles) % 2,
        last,
        faults: s.faults + faults,
      });
      const enabled = (s: State): boolean => applies(s) && (from !== to || toggles === 1);
      return {
        fairness,
        next: (s) => (applies(s) ? after(s) : undefined),
        enabled,
        taken: (s, t) => t.last === last && enabled(s) && textOf(after(s)) === textOf(t),
      };
    }),
  );

type Graph = ReadonlyMap<State, readonly State[]>;

const reachable = (graph: Graph, from: readonly State[], among: ReadonlySet<State>): Set<State> => {
  const seen = new Set(from);
  for (const state of seen) for (const next of graph.get(state) ?? []) if (among.has(next)) seen.add(next);
  return seen;
};

/** Whether a fair behavior can stay among these states forever. */
const canStay = (graph: Graph, among: ReadonlySet<State>, fair: readonly Instance[]): boolean => {
  const reach = new Map([...among].map((state) => [state, reachable(graph, [state], among)]));
  return [...among].some((state) => {
    const cycle = [...among].filter((other) => reach.get(state)?.has(other) && reach.get(other)?.has(state));
    if (cycle[0] !== state) return false;
    const starved = fair.find(
      ({ fairness, enabled, taken }) =>
        cycle[fairness === 'SF' ? 'some' : 'every'](enabled) &&
        !cycle.some((s) => graph.get(s)?.some((t) => cycle.includes(t) && taken(s, t))),
    );
    return starved === undefined || canStay(graph, new Set(cycle.filter((s) => !starved.enabled(s))), fair);
  });
};

/** The states within the constraints, and whether the invariant and the leads-to property hold. */
export const referenceSearch = (
  system: System,
  isFair: boolean,
): { states: State[]; isSafe: boolean; isLive: boolean } => {
  const [initial, instances] = [initialOf(system), instancesOf(system)];
  const known = new Map([[textOf(initial), initial]]);
  const graph = new Map<State, State[]>();
  let isSafe = !isBad(system, initial);
  for (const state of known.values()) {
    const all = instances.flatMap(({ next }) => next(state) ?? []);
    isSafe &&= !all.some((next) => isBad(system, next));
    const within = all.filter(({ faults, last }) => faults === 0 && last !== system.excluded);
    for (const next of within) if (!known.has(textOf(next))) known.set(textOf(next), next);
    graph.set(
      state,
      within.map((next) => known.get(textOf(next)) as State),
    );
  }
  const states = [...known.values()];
  const waiting = states.filter(({ pc }) => !pc.includes(system.goal));
  const starving = reachable(
    graph,
    waiting.filter((state) => isIn(state, system.premise)),
    new Set(waiting),
  );
  const fair = instances.filter(({ fairness }) => isFair && fairness !== undefined);
  return { states, isSafe, isLive: !canStay(graph, starving, fair) };
};
