/** Host and judge share the code that packs records. A store that packs nothing therefore repeats their steps. */
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { equalValues } from '../../refinement/values/index.js';
import { type EtcdState, initialState } from '../store/state.js';
import type { Origin } from './traced.js';

/** An empty store that keeps its records as they are. */
export const unpackedState: EtcdState = {
  ...initialState,
  live: OrderedMap.empty(),
  past: OrderedMap.empty(),
  changes: OrderedMap.empty(),
};

/** Follows the committed states of one run. */
export class UnpackedStore {
  #state = unpackedState;

  /** Repeats the step that led to `packed`. Returns the first difference in the reply or in a changed entry. */
  follow({ repeat, executed }: Origin, packed: EtcdState): Record<string, unknown> | undefined {
    const before = this.#state;
    const { state, reply } = repeat(before);
    this.#state = state;
    if (!equalValues(reply, executed?.reply)) return { packed: executed?.reply, unpacked: reply };
    for (const name of ['live', 'past', 'changes'] as const) {
      const map: OrderedMap<unknown> = state[name];
      if (map.size !== packed[name].size) return { name, packed: packed[name].size, unpacked: map.size };
      const key = map.diff(before[name]).find((at) => !equalValues(map.get(at), packed[name].get(at)));
      if (key !== undefined) return { name, key, packed: packed[name].get(key), unpacked: map.get(key) };
    }
    return undefined;
  }
}
