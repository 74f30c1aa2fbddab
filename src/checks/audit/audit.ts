/**
 * An audit: the journals of a cluster's nodes, merged into one behavior of atomic steps without trusting any clock, and
 * judged step by step (docs/lincheck.md; src/REDUCTION.md, "Merging journals").
 */

import type { JournalHeader } from '../../host/journal/index.js';
import { outOfBudget } from '../../refinement/check-kind.js';
import { clusterIn } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { showValue } from '../../refinement/values/index.js';
import type { Violation } from '../../spec/check.js';
import { type EndPoint, endPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import { describeStep, type ShownStep } from '../simulator/shown-step.js';
import type { AuditedSystem } from './audited-system.js';
import { type ClusterJournals, headersOf, whyNotPartOf } from './journals.js';
import { type Head, NodeSteps } from './node-steps.js';
import { DigestedPackets } from './packet-digests.js';
import type { LaneEnd, Start } from './restarts.js';
import { type AuditedStep, StepJudge } from './step-judge.js';
import { explainStuck, type LaneViolation } from './stuck.js';

/** A violation and its location in the journals. */
export interface AuditFound extends Violation {
  /** The node's ID, or `cluster` if no single node is responsible. */
  readonly node: string;
  /** 0 if the violation belongs to no step. */
  readonly step: number;
  readonly file: string;
  /** The step, formatted for display. */
  readonly shown: ShownStep | undefined;
}

/** A summary of the journal of one node process. */
export interface AuditedNode {
  readonly node: string;
  readonly incarnation: number;
  readonly steps: number;
  readonly events: number;
  readonly end: LaneEnd;
}

/** The result of an audit. */
export interface AuditReport {
  readonly found: AuditFound | undefined;
  /** The reasons why the audit is inconclusive. Empty if it has a verdict. */
  readonly open: readonly string[];
  /** Additional remarks, such as a missing journal. */
  readonly notes: readonly string[];
  readonly nodes: readonly AuditedNode[];
  readonly events: number;
  readonly steps: number;
  /** Steps that passed every check. */
  readonly stepsChecked: number;
  readonly specSteps: number;
  /** Requests of clients that the service answered. */
  readonly requests: number;
  /** The number of full checks, which evaluate the invariants over all hosts and the history from scratch. */
  readonly fullChecks: number;
  /** Distinct packets. */
  readonly packets: number;
}

/** A type-erased audit in progress. */
export interface RunningAudit {
  /**
   * Checks up to `steps` more steps. Returns `more` if others may be ready, `dry` if the journals must grow first, or
   * `found` after a violation.
   */
  advance(steps: number): 'more' | 'dry' | 'found';
  /** Checks the files for new records. */
  refresh(): void;
  /** Whether every journal has come to its end. */
  complete(): boolean;
  readonly events: number;
  /** Closes the files and returns the report. The audit cannot be used afterwards. */
  conclude(): AuditReport;
}

/** How to audit. */
export interface AuditOptions {
  /** The number of steps between full checks of the cluster. */
  readonly every: number;
  /** Whether to wait for more records in a journal that has no end marker yet. */
  readonly follow: boolean;
  /** Called for each step, in the order in which they are judged. */
  readonly onStep?: (step: AuditedStep) => void;
}

/** Prune the history after this many events even if no full check is due, since one step may hold many requests. */
const forgetEvents = 20_000;

const writerOf = ({ nodes, node }: JournalHeader): EndPoint =>
  endPoint((nodes.find(({ id }) => id === node) as { address: string }).address);

class Audit<T extends SystemTypes> implements RunningAudit {
  readonly #system: AuditedSystem<T>;
  readonly #journals: ClusterJournals;
  readonly #options: AuditOptions;
  readonly #sent: DigestedPackets<T['message']>;
  readonly #judge: StepJudge<T>;
  readonly #lanes: readonly NodeSteps<T['message'], T['action']>[];
  #found: LaneViolation<T['message'], T['action']> | undefined;
  #turn = 0;
  #steps = 0;
  #events = 0;
  /** The event count at the last pruning. */
  #eventsForgotten = 0;
  #hasForgotten = false;

  constructor(system: AuditedSystem<T>, constants: T['constants'], journals: ClusterJournals, options: AuditOptions) {
    this.#system = system;
    this.#journals = journals;
    this.#options = options;
    const { codec } = system.definition.refinement;
    const hosts = journals.cluster.nodes.map((node) => endPoint(node.address));
    const members = new Set(hosts);
    this.#sent = new DigestedPackets(codec.encode, members);
    this.#judge = new StepJudge({ system, constants, hosts, sent: this.#sent, onStep: options.onStep });
    this.#lanes = journals.nodes.map(
      (journal) =>
        new NodeSteps({
          journal,
          me: writerOf(journal.header),
          members,
          sent: this.#sent,
          follow: options.follow,
          onStart: (header, start, isRestart) => this.#start(header, start, isRestart),
        }),
    );
  }

  get events(): number {
    return this.#events;
  }

  advance(steps: number): 'more' | 'dry' | 'found' {
    const until = this.#steps + steps;
    let idle = 0;
    while (this.#found === undefined && this.#steps < until) {
      const lane = this.#lanes[this.#turn] as NodeSteps<T['message'], T['action']>;
      this.#turn = (this.#turn + 1) % this.#lanes.length;
      if (lane.ready()) {
        idle = 0;
        this.#take(lane);
      } else if (lane.fault !== undefined) this.#found = { lane, record: undefined, violation: lane.fault };
      else if (++idle === this.#lanes.length) return 'dry';
    }
    return this.#found === undefined ? 'more' : 'found';
  }

  refresh(): void {
    for (const lane of this.#lanes) lane.refresh();
  }

  complete(): boolean {
    return this.#lanes.every((lane) => lane.head() === undefined && lane.end === 'complete');
  }

  conclude(): AuditReport {
    const open: string[] = [];
    for (const lane of this.#lanes.filter((each) => each.finish()))
      while (this.#found === undefined && lane.ready()) this.#take(lane);
    if (this.#found === undefined) this.#explain(open);
    if (this.#found === undefined) this.#full();
    if (this.#found?.violation.code === outOfBudget) {
      open.push(`The audit stopped, because a check ran out of its budget: ${this.#found.violation.rule}.`);
      this.#found = undefined;
    }
    for (const lane of this.#lanes) lane.close();
    const { stepsChecked, specSteps, requests, fullChecks } = this.#judge;
    return {
      found: this.#found === undefined ? undefined : this.#shown(this.#found),
      open: this.#found === undefined ? open : [],
      notes: this.#notes(),
      nodes: this.#nodes(),
      events: this.#events,
      steps: this.#steps,
      stepsChecked,
      specSteps,
      requests,
      fullChecks,
      packets: this.#sent.size,
    };
  }

  #start(header: JournalHeader, start: Start, isRestart: boolean): string | undefined {
    const mismatch = whyNotPartOf(this.#journals, header);
    if (mismatch !== undefined) return mismatch;
    if (isRestart && start.tag === 'returned' && this.#hasForgotten)
      return 'the node rejoined without its state, and needs history that the audit has dropped: run the audit again';
    const constants = this.#system.definition.constants(clusterIn(header));
    if (E.isLeft(constants)) return `its cluster configuration is not valid (${constants.left.join('; ')})`;
    this.#judge.start(writerOf(header), constants.right, start, isRestart);
    return undefined;
  }

  #take(lane: NodeSteps<T['message'], T['action']>): void {
    const head = lane.head() as Head<T['action']>;
    const { record, path } = head;
    this.#count(head);
    const violation = this.#judge.judge(lane.me, head);
    if (violation !== undefined) this.#found = { lane, record, path, violation };
    lane.shift();
    if (this.#found !== undefined) return;
    if (this.#steps % this.#options.every === 0) this.#full();
    else if (this.#events - this.#eventsForgotten >= forgetEvents) this.#forget();
  }

  #count({ record: { events }, incarnation }: Head<T['action']>): void {
    incarnation.steps++;
    incarnation.events += events.length;
    this.#steps++;
    this.#events += events.length;
  }

  /** Checks the whole cluster from scratch, then prunes the history. */
  #full(): void {
    const violation = this.#judge.full();
    if (violation !== undefined) this.#found = { lane: undefined, record: undefined, violation };
    else this.#forget();
  }

  #forget(): void {
    this.#eventsForgotten = this.#events;
    const over = this.#lanes.filter((lane) => lane.head() === undefined && !lane.mayGoOn);
    if (this.#lanes.some((lane) => lane.mayLoseState)) return;
    this.#judge.forget(new Set(over.map((lane) => lane.me)));
    this.#hasForgotten = this.#system.forget !== undefined;
  }

  #explain(open: string[]): void {
    const { codec } = this.#system.definition.refinement;
    const explanation = explainStuck({
      lanes: this.#lanes,
      nameOf: (host) => this.#nameOf(host),
      sent: this.#sent,
      show: (bytes) => {
        const message = codec.decode(bytes);
        return E.isRight(message) ? showValue(message.right) : `${bytes.length} bytes that are no message`;
      },
      refine: (lane, head) => {
        this.#count(head);
        const verdict = this.#judge.refine(lane.me, head);
        return E.isLeft(verdict) ? verdict.left : undefined;
      },
    });
    this.#found = explanation.found;
    open.push(...explanation.open);
    for (const lane of this.#lanes) {
      const { file, offset } = lane.place;
      if (lane.unjudged !== undefined)
        open.push(`The journal of ${lane.id} cannot be judged further: ${lane.unjudged}.`);
      if (lane.end === 'torn') open.push(`The journal of ${lane.id} is cut off at byte ${offset} of ${file}.`);
    }
    if (this.#steps === 0) open.push('The journals hold no step.');
  }

  #nameOf(host: EndPoint): string {
    return this.#journals.cluster.nodes.find((node) => node.address === host)?.id ?? host;
  }

  #notes(): readonly string[] {
    const notes: string[] = [];
    for (const { id } of this.#journals.cluster.nodes) {
      const lane = this.#lanes.find((l) => l.id === id);
      if (lane === undefined) notes.push(`No journal of ${id} is given.`);
      else if (lane.end === 'open')
        notes.push(
          `The journal of ${id} has no end: its node was killed, or still runs, or its last records are missing.`,
        );
      if (lane !== undefined && lane.undone > 0)
        notes.push(`Steps of ${id} that were not synced before a restart, and count as not taken: ${lane.undone}.`);
      if (lane !== undefined && lane.end !== 'unread' && lane.unreleased > 0)
        notes.push(
          `The last ${lane.unreleased} steps of ${id} were never released: nothing of them left, and they count as not taken.`,
        );
    }
    return notes;
  }

  #nodes(): readonly AuditedNode[] {
    return this.#lanes.flatMap(({ id, incarnations }) =>
      incarnations.map(({ header, steps, events, end }) => ({
        node: id,
        incarnation: header.incarnation,
        steps,
        events,
        end,
      })),
    );
  }

  #shown({ lane, record, path, violation }: LaneViolation<T['message'], T['action']>): AuditFound {
    const { codec } = this.#system.definition.refinement;
    const step = record?.step ?? Number(violation.evidence.step ?? 0);
    const file = String(violation.evidence.file ?? path ?? lane?.place.file ?? '');
    return { ...violation, node: lane?.id ?? 'cluster', step, file, shown: record && describeStep(record, codec) };
  }
}

/** A type-erased factory for a system's audits. */
export interface Audits {
  readonly system: string;
  /** Opens the files. `Left` lists the errors if the journals' cluster configuration is invalid for this system. */
  readonly open: (journals: ClusterJournals, options: AuditOptions) => E.Either<readonly string[], RunningAudit>;
}

/** Hides a system's types. */
export const auditsOf = <T extends SystemTypes>(system: AuditedSystem<T>): Audits => ({
  system: system.definition.name,
  open: (journals, options) => {
    const constants = system.definition.constants(clusterIn(journals.cluster));
    if (E.isLeft(constants)) return constants;
    for (const header of headersOf(journals.nodes)) {
      const named = system.definition.constants(clusterIn(header));
      if (E.isLeft(named)) return named;
    }
    return E.right(new Audit(system, constants.right, journals, options));
  },
});
