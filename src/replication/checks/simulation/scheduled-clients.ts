/** Reconstructs the client history of a schedule from its packets alone. */

import type { HistoryVerdict } from '../../../checks/linearizability/index.js';
import type { ScheduledClients } from '../../../checks/simulator/simulated-system.js';
import { closedError } from '../../../client/failure.js';
import { equalBytes } from '../../../spec/bytes.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import type { Packet } from '../../../spec/packet.js';
import { failed } from '../../client/outcome.js';
import { encodeCommand, kv } from '../../shared/applications/kv.js';
import type { Configuration } from '../../shared/configuration.js';
import { type Message, parted, type ServiceMessage } from '../../shared/messages.js';
import { readName } from '../../spec.js';
import { type Asked, RsmClientHistory } from './history.js';

/** A request of a session, or a read, from its first receive on. */
interface Known {
  readonly client: EndPoint;
  readonly value: Uint8Array;
  /** The recorders of its operations' outcomes. Emptied once the reply has arrived. */
  asked: readonly (Asked | undefined)[];
}

const nameOf = (client: EndPoint, m: Message<'request' | 'reply' | 'read' | 'answer'>): string =>
  'session' in m ? `${m.session}.${m.seqno}` : readName(client, m);

const clear = encodeCommand({ tag: 'clear' });

/** The outcome of a read that needs the log: not executed. Its client resends it as a request. */
const notRead = failed(closedError(false));

/**
 * Identifies requests by session and seqno. A request without a reply stays open, since its client may have given up.
 * Two different requests with one seqno also stay open, since a reply could belong to either. A schedule has no clock,
 * so the history uses only the order of events.
 */
export class RsmScheduledClients implements ScheduledClients<ServiceMessage> {
  readonly #history: RsmClientHistory;
  readonly #known = new Map<string, Known>();
  readonly #isKv: boolean;
  /** Whether a client has sent `clear`. The per-key history cannot record it, so later replies are not checked. */
  #isCleared = false;

  constructor(configuration: Configuration) {
    this.#history = new RsmClientHistory(configuration);
    this.#isKv = configuration.app.name === kv.name;
  }

  sends({ source, message }: Packet<ServiceMessage>): boolean {
    if (message.tag !== 'request' && message.tag !== 'read') return true;
    const { value } = message;
    this.#isCleared ||= this.#isKv && parted(value).some((operation) => equalBytes(operation, clear));
    const name = nameOf(source, message);
    const before = this.#known.get(name);
    if (before === undefined) {
      // A malformed command has no effect, so the history omits it.
      const asked = parted(value).map((operation) =>
        this.#history.isCommand(operation) ? this.#history.asked(source, operation, 0) : undefined,
      );
      this.#known.set(name, { client: source, value, asked });
    } else if (!equalBytes(before.value, value)) {
      this.#history.mayAsk(source, value, 0);
      before.asked = [];
    }
    return true;
  }

  receives({ target, message }: Packet<ServiceMessage>): boolean {
    if (this.#isCleared || (message.tag !== 'reply' && message.tag !== 'answer')) return false;
    const known = this.#known.get(nameOf(target, message));
    if (known === undefined || known.asked.length === 0 || known.client !== target) return false;
    const replies = message.value === null ? undefined : parted(message.value);
    for (const [i, asked] of known.asked.entries()) {
      const value = replies?.[i];
      if (replies === undefined) asked?.settled(notRead, 0);
      else if (value !== undefined) asked?.settled({ tag: 'reply', value }, 0);
    }
    known.asked = [];
    return true;
  }

  judge(): HistoryVerdict {
    // A schedule has no clock.
    return this.#history.judge(false);
  }
}
