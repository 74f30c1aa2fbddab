/** The JSON that the viewer page receives. This file imports nothing, so that `web/` can share the types. */

/** What was opened. */
export interface Heading {
  /** Such as `Counterexample`. */
  readonly kind: string;
  /** The system or the model. */
  readonly title: string;
  /** The name of the file. */
  readonly source: string;
  /** Short phrases, such as `seed 1`. */
  readonly facts: readonly string[];
  /** Sentences on what the page cannot show. */
  readonly notes: readonly string[];
}

/** How a host differs from its protocol: at a place in the state, or without `place` in a packet that it sends. */
export interface Difference {
  readonly place?: string;
  readonly host: string;
  readonly protocol: string;
}

export interface ViolationView {
  readonly rule: string;
  /** The command's own words for the failure. By default, the page says that `rule` does not hold. */
  readonly headline?: string;
  readonly facts: readonly string[];
  readonly difference?: Difference;
  readonly evidence: readonly (readonly [name: string, text: string])[];
  /** Lines of preformatted text. */
  readonly picture: readonly string[];
}

/** Steps that explain a failure which shows only much later, such as a stall. */
export interface CauseList {
  readonly name: string;
  readonly steps: readonly number[];
}

/** A vertical line of the diagram. */
export interface Lane {
  readonly name: string;
  readonly caption: string;
  readonly isHost: boolean;
}

/**
 * A space-time diagram. Steps and arrows are stored by column, because a trace can have hundreds of thousands. A
 * `label` is an index into `labels`. Everything refers to a step by its index, and only the reader sees its number.
 */
export interface TraceView {
  readonly tag: 'trace';
  readonly heading: Heading;
  readonly violation?: ViolationView;
  readonly lanes: readonly Lane[];
  readonly labels: readonly string[];
  readonly steps: {
    readonly lane: readonly number[];
    readonly label: readonly number[];
    /** 1 if the step received, did and sent nothing. */
    readonly idle: readonly number[];
    /** The numbers that the terminal prints, ascending. By default they count from 1. */
    readonly number?: readonly number[];
  };
  /** `from` and `to` are steps, or -1 if the trace does not have that end. */
  readonly arrows: {
    readonly from: readonly number[];
    readonly to: readonly number[];
    readonly fromLane: readonly number[];
    readonly toLane: readonly number[];
    readonly label: readonly number[];
    readonly count: readonly number[];
    /** 1 if the network lost the packet. */
    readonly lost: readonly number[];
  };
  /** The step at which the violation shows. */
  readonly failing?: number;
  readonly causes: readonly CauseList[];
  /** The first step after the faults have healed. */
  readonly healedFrom?: number;
  /** The first of the steps that repeat forever. They reach to the end of the trace. */
  readonly loopFrom?: number;
}

/** One place in a state, before and after a step. */
export interface StateRow {
  readonly path: string;
  /** `omitted` stands for changes that are too many to list. */
  readonly change: 'same' | 'changed' | 'added' | 'removed' | 'omitted';
  /** Empty if the place did not exist. */
  readonly before: string;
  readonly after: string;
  /** The row is one element of the set at `path`. */
  readonly isElement?: true;
  /** The host and the protocol disagree here. */
  readonly differs?: true;
}

/** The state of one layer. */
export interface StatePane {
  readonly name: string;
  readonly note?: string;
  readonly rows: readonly StateRow[];
}

/** A packet or an action. */
export interface Item {
  readonly name: string;
  readonly text: string;
  /** Such as `from a`. */
  readonly peer?: string;
  /** The steps at the packet's other end. */
  readonly steps?: readonly number[];
  /** For a sent packet that no step receives. */
  readonly fate?: 'lost' | 'not received';
}

/** A list of items, which may be cut. */
export interface ItemList {
  readonly name: string;
  readonly items: readonly Item[];
  readonly total: number;
}

/** Everything about one step. */
export interface StepDetail {
  readonly facts: readonly string[];
  /** Present for the failing step. */
  readonly verdict?: string;
  readonly note?: string;
  readonly lists: readonly ItemList[];
  readonly states: readonly StatePane[];
}

/** One operation of a history. Times are ranks among the calls and returns, because only their order matters. */
export interface OperationView {
  readonly client: string;
  /** Long values are abbreviated to the places that tell them apart. */
  readonly text: string;
  /** Present if `text` is abbreviated. */
  readonly wholeText?: string;
  /** The key, or the empty string. */
  readonly part: string;
  readonly call: number;
  /** Absent if the outcome is unknown. */
  readonly return?: number;
  /** The position in the valid order of its part, from 1. */
  readonly position?: number;
  readonly isUnplaced?: true;
  /** The operation is known not to have taken effect. */
  readonly isFailed?: true;
  readonly line?: number;
}

/** The verdict on one key, or on a history whose operations are ordered together. */
export interface PartView {
  /** The `part` of its operations. */
  readonly name: string;
  readonly answer: 'linearizable' | 'not' | 'unknown';
  /** The index of the operation that cannot be placed. */
  readonly failing?: number;
  /** The state after the longest valid order. */
  readonly state?: string;
  /** Sentences on why it is not linearizable, or on why that is unknown. */
  readonly explanation: readonly string[];
}

export interface HistoryView {
  readonly tag: 'history';
  readonly heading: Heading;
  readonly answer: PartView['answer'];
  /** Sentences that explain the answer. */
  readonly explanation: readonly string[];
  readonly operations: readonly OperationView[];
  /** Sorted by name. */
  readonly parts: readonly PartView[];
  /** The index of the operation that `lincheck` reports. */
  readonly failing?: number;
}

/** A file that cannot be shown. */
export interface ProblemView {
  readonly tag: 'problem';
  readonly source: string;
  readonly sentences: readonly string[];
}

export type View = TraceView | HistoryView | ProblemView;

/** What a self-contained page has instead of a server. */
export interface Embedded {
  /** By the index of the step. A long trace has only some. */
  readonly details: Readonly<Record<number, StepDetail>>;
  /** The text by which the filter finds each step. */
  readonly texts: Readonly<Record<number, string>>;
}

/** The data in the viewer page. */
export interface ViewerData {
  readonly view: View;
  readonly embedded?: Embedded;
}
