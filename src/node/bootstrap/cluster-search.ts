/**
 * Decides when a node with `--auto-join` gives up its bootstrap and rejoins (README.md, "Joining automatically"). It
 * can only end a node's part in a bootstrap, so it cannot cause a second cluster.
 */
import type { LoopTime } from '../../host/main-loop.js';
import type { EndPoint } from '../../spec/endpoint.js';
import { E } from '../../spec/prelude.js';
import type { ControlTransport } from './control-channel.js';
import type { Refusal } from './host.js';
import { bootstrapCodec } from './messages.js';

/** The dependencies of a `ClusterSearch`. It calls at most one of the callbacks, once. */
export interface ClusterSearchParts {
  /** All configured nodes. The node skips its own address. */
  readonly contacts: readonly EndPoint[];
  readonly transport: Pick<ControlTransport, 'me' | 'sendAside'>;
  readonly time: Pick<LoopTime, 'nowMs' | 'at'>;
  readonly askPeriodMs: number;
  /** A random number, which answers must repeat. */
  readonly question: number;
  /** The cluster exists, and the bootstrap does not admit this node. */
  readonly onFound: () => void;
  /** The bootstrap has refused the node, and rejoining would not help. */
  readonly onRefused: (refusal: Refusal) => void;
}

/**
 * In how many periods peers must report a cluster. One report is not enough: the cluster may just have been founded
 * with this node. If most of its members then rejoined instead of adopting the record, none could admit them.
 */
const reportPeriodsMin = 10;

/** How long a node with other settings than its peers waits to learn whether those peers run a cluster. */
const refusedPeriodsMax = 30;

/** Polls the peers while the node takes part in the bootstrap. */
export class ClusterSearch {
  readonly #parts: ClusterSearchParts;
  #hasNewReport = false;
  #reportPeriods = 0;
  #refusal: Refusal | undefined;
  #refusedPeriods = 0;
  #cancel: () => void = () => undefined;

  constructor(parts: ClusterSearchParts) {
    this.#parts = parts;
  }

  start(): void {
    const { time, askPeriodMs } = this.#parts;
    this.#cancel = time.at(time.nowMs() + askPeriodMs, () => this.#tick());
  }

  stop(): void {
    this.#cancel();
  }

  /** The bootstrap has refused this node. */
  refused(refusal: Refusal): void {
    this.#refusal = refusal;
  }

  /** Handles a control channel message. Returns `false` if it is not an answer to this search. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const { contacts, question } = this.#parts;
    const message = bootstrapCodec.decode(bytes);
    if (E.isLeft(message) || message.right.tag !== 'condition' || message.right.question !== question) return false;
    if (message.right.birth !== 0 && contacts.includes(source)) this.#hasNewReport = true;
    return true;
  }

  #tick(): void {
    const { onFound, onRefused } = this.#parts;
    const refusal = this.#refusal;
    if (this.#hasNewReport) this.#reportPeriods++;
    this.#hasNewReport = false;
    if (refusal?.reason === 'OTHER_WIRE') onRefused(refusal);
    else if (refusal?.reason === 'FORGOTTEN' || this.#reportPeriods >= (refusal ? 1 : reportPeriodsMin)) onFound();
    else if (refusal !== undefined && ++this.#refusedPeriods > refusedPeriodsMax) onRefused(refusal);
    else this.#ask();
  }

  #ask(): void {
    const { contacts, transport, question } = this.#parts;
    const message = bootstrapCodec.encode({ tag: 'inquire', question });
    for (const contact of contacts) if (contact !== transport.me) transport.sendAside(contact, message);
    this.start();
  }
}
