/** A service's replicated state as the records of `ironkeel inspect`. No code of the service runs. */
import type { InspectedFile, InspectedRecord } from '../../define/inspect/inspected-file.js';
import { fromJson } from '../../services/language.js';
import { exportedValue, stateRows } from '../../services/state-rows.js';
import type { Contents } from '../effects/contents.js';
import { eventsAfter } from '../effects/event-log.js';
import { isStore } from '../effects/store.js';
import { isManaged } from '../service/state.js';
import { noTimers } from '../service/timers.js';

type Exported = Pick<Contents, 'state' | 'timers'> & Partial<Contents>;

function* recordsOf({ state, timers, events }: Exported): Generator<InspectedRecord> {
  yield* stateRows(state);
  for (const { key, request } of timers.queue.values()) yield { type: 'timer', key, request: exportedValue(request) };
  for (const [id, [, , name, json]] of events ? eventsAfter(events, events.droppedId) : [])
    yield { type: 'event', id, name, value: exportedValue(fromJson(json)) };
}

/** `app` is the application's state under any protocol version, or the service's own under `raft(api)`. */
export const serviceExport = (app: unknown): Pick<InspectedFile, 'header' | 'records'> => {
  const contents: Exported = isStore(app) || isManaged(app) ? app : { state: app, timers: noTimers };
  const cursors = Object.fromEntries(
    Array.from(contents.events?.consumers ?? [], ([name, { cursor }]) => [name, cursor]),
  );
  return { header: { serviceVersion: contents.version ?? null, cursors }, records: () => recordsOf(contents) };
};
