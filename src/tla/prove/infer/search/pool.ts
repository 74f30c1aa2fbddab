/** The states that every lemma must allow. */
import { fingerprintOf, type Sample } from '../model/sample.js';
import type { World } from '../model/world.js';
import type { Lemma } from './lemma.js';

/** The samples that differ in some variables. */
interface View {
  readonly samples: Sample[];
  readonly seen: Map<World, Set<number>>;
  done: number;
}

export class Pool {
  readonly samples: Sample[];
  readonly #views = new Map<string, View>();

  constructor(samples: readonly Sample[]) {
    this.samples = [...samples];
  }

  /** A sample in which the lemma is false, among the first `samplesMax`. */
  refute(lemma: Lemma, samplesMax: number): Sample | undefined {
    const { samples } = this.#viewOf(lemma.slots);
    const index = samples.findIndex((sample, i) => i >= samplesMax || !lemma.holdsIn(sample));
    const found = index < samplesMax ? samples[index] : undefined;
    // A state that refutes one candidate tends to refute the next.
    if (found !== undefined) samples.copyWithin(1, 0, index).fill(found, 0, 1);
    return found;
  }

  #viewOf(slots: readonly number[]): View {
    const view: View = this.#views.get(slots.join()) ?? { samples: [], seen: new Map(), done: 0 };
    this.#views.set(slots.join(), view);
    // The order mixes the worlds and the depths, so that a false lemma fails early.
    const news = this.samples.slice(view.done);
    for (const sample of news.map((_, i) => news[(i * 1_000_003) % news.length] as Sample)) {
      const seen = view.seen.get(sample.world) ?? new Set();
      view.seen.set(sample.world, seen);
      if (seen.size < seen.add(fingerprintOf(sample.state, slots)).size) view.samples.push(sample);
    }
    view.done = this.samples.length;
    return view;
  }
}
