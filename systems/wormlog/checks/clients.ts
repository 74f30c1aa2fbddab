/** Runs the real client between a simulated program and its library, and checks the outcomes that it reports. */
import {
  type ClientHistory,
  type ClientIo,
  type ClientProgram,
  DrivenClients,
  type EndPoint,
  type HistoryVerdict,
  libraryCaller,
} from '../../../src/checks/index.js';
import { E } from '../../../src/protocol/index.js';
import { LogCore, type LogFailure, type LogResult } from '../client-core.js';
import type { Message, Outcome, Request } from '../shared.js';

type Reply = E.Either<LogFailure, LogResult>;

const nowhere = 'not in the log';

/** The spec sees whole batches. This checks the entries inside them, which are unique in a simulation. */
export class EntryHistory implements ClientHistory<Message> {
  readonly #appended = new Set<string>();
  readonly #claims: (readonly [entry: string, place: string])[] = [];

  /** Records a request, and returns the function that records its reply. */
  asked(request: Request): (reply: Reply) => void {
    const own = request.op === 'append' ? Buffer.from(request.value).toString() : undefined;
    if (own !== undefined) this.#appended.add(own);
    return (reply) => {
      if (E.isRight(reply)) {
        const { position, index, entries } = reply.right;
        if (own !== undefined) this.#claims.push([own, `${position}.${index}`]);
        for (const [i, entry] of entries?.entries() ?? [])
          this.#claims.push([Buffer.from(entry).toString(), `${position}.${i}`]);
      } else if (own !== undefined && reply.left.known === 'not executed') this.#claims.push([own, nowhere]);
    };
  }

  /** A library takes requests only from its own program. */
  strangerSent(): void {}

  spoil(): void {
    this.#claims.push(['an entry that no client appended', '0.0']);
  }

  judge(): HistoryVerdict {
    const placeOf = new Map(this.#claims);
    const entryAt = new Map(this.#claims.map(([entry, place]) => [place, entry]));
    for (const [entry, place] of this.#claims) {
      const isAlone = place === nowhere || entryAt.get(place) === entry;
      if (isAlone && placeOf.get(entry) === place && this.#appended.has(entry)) continue;
      const rule = 'clients report one place for each entry, and one appended entry for each place';
      const evidence = { entry, place, lastPlace: placeOf.get(entry), lastEntry: entryAt.get(place) };
      return { answer: 'not', violation: { code: 'NOT_LINEARIZABLE', rule, evidence } };
    }
    return { answer: 'linearizable', isEmpty: this.#claims.length === 0 };
  }
}

/** A simulated program reads only the positions that it is given. */
const outcomeOf = ({ op }: Request, reply: Reply): Outcome =>
  E.isRight(reply) && op !== 'read' && op !== 'fill' ? { is: 'at', position: reply.right.position } : { is: 'empty' };

/** `user`, with each of its requests made through a `LogCore`. */
export const throughClient = (
  user: ClientProgram<Message>,
  library: EndPoint,
  history: EntryHistory,
): ClientProgram<Message> => {
  const settles = new Map<number, (reply: Reply) => void>();
  let driven: DrivenClients<Message>;
  const start = (io: ClientIo<Message>): void => {
    const flush = (): void => {
      core.flush(io.nowMs());
      driven.wake(core);
    };
    const core = new LogCore(
      {
        send: (_, message) => io.send(library, message),
        settled: (id, reply) => settles.get(id)?.(reply),
        defer: () => io.after(io.random.int(0, 20), flush),
      },
      { library, batchEntriesMax: io.random.pick([1, 2, 256]), capacity: io.random.pick([30, 1000, 1000]) },
    );
    driven = new DrivenClients(io, () => [core]);
    const send: typeof io.send = (_, message) => {
      if (message.tag !== 'request') return false;
      const { id, request } = message;
      const record = history.asked(request);
      const timeoutMs = io.random.chance(0.2) ? io.random.int(1, 40) : Infinity;
      settles.set(core.request(io.nowMs(), request, timeoutMs), (reply) => {
        record(reply);
        user.receive({
          source: library,
          target: libraryCaller,
          message: { tag: 'reply', id, outcome: outcomeOf(request, reply) },
        });
      });
      driven.wake(core);
      return true;
    };
    user.start({ ...io, send });
  };
  return { beside: library, source: libraryCaller, start, receive: (packet) => driven.receive(packet) };
};
