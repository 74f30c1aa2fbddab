/** Counts the ways in which sharded gateways execute commands, by watching their sessions. */
import { vi } from 'vitest';
import { Lanes } from '../../src/redis/sharded/lanes.js';
import { Pipeline } from '../../src/redis/sharded/pipeline.js';
import type { StoreSession } from '../../src/redis/store.js';
import { Outages } from '../../systems/ironkv/client/outages.js';
import { ReadRuns } from '../../systems/ironkv/client/read-runs.js';

/** The counts grow until the mocks are restored. */
export const watchGatewayPaths = (): Readonly<Record<string, number>> => {
  const counts = { readRun: 0, cancelledRun: 0, scatter: 0, mixedRun: 0, failedRun: 0, repeatedRead: 0, refusal: 0 };
  /** How often the command or the commands of each call were sent. A mixed run makes its own. */
  const sends = new WeakMap<object, number>();
  const [{ add }, { advance, cancel }, { errorAt }] = [Pipeline.prototype, ReadRuns.prototype, Outages.prototype];
  vi.spyOn(Pipeline.prototype, 'add').mockImplementation(function (this: Pipeline, call) {
    if (call.tag === 'one' || call.tag === 'all') sends.set(call.tag === 'one' ? call.command : call.commands, 0);
    add.call(this, call);
  });
  const sessions = new WeakSet<StoreSession>();
  const watched = (session: StoreSession, isScatter: boolean): StoreSession => {
    if (sessions.has(session)) return session;
    sessions.add(session);
    const [request, all] = [session.request.bind(session), session.all.bind(session)];
    const spies: Pick<StoreSession, 'request' | 'all'> = {
      request: (command, settled) => {
        const before = sends.get(command);
        if (before !== undefined) sends.set(command, before + 1);
        if (before === 0 && isScatter) counts.scatter++;
        if (before === 1) counts.repeatedRead++;
        request(command, settled);
      },
      all: (commands, expected, settled, options) =>
        all(
          commands,
          expected,
          (ended) => {
            if (!sends.has(commands)) counts[ended.tag === 'outcomes' && ended.outcomes ? 'mixedRun' : 'failedRun']++;
            settled(ended);
          },
          options,
        ),
    };
    return Object.assign(session, spies);
  };
  for (const kind of ['ordered', 'unordered'] as const) {
    const open: Lanes['ordered'] = Lanes.prototype[kind];
    vi.spyOn(Lanes.prototype, kind).mockImplementation(function (this: Lanes, ...args: Parameters<typeof open>) {
      return watched(open.apply(this, args), kind === 'unordered');
    });
  }
  vi.spyOn(ReadRuns.prototype, 'advance').mockImplementation(function (this: ReadRuns, ...args) {
    const [wasInFlight, isInFlight] = [this.isInFlight, advance.apply(this, args)];
    if (isInFlight && !wasInFlight) counts.readRun++;
    return isInFlight;
  });
  vi.spyOn(ReadRuns.prototype, 'cancel').mockImplementation(function (this: ReadRuns) {
    if (this.isInFlight) counts.cancelledRun++;
    cancel.call(this);
  });
  vi.spyOn(Outages.prototype, 'errorAt').mockImplementation(function (this: Outages, ...args) {
    counts.refusal++;
    return errorAt.apply(this, args);
  });
  return counts;
};
