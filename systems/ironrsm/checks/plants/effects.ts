/** Bugs in a service's store and evaluator, one for each of their rules. No judge covers the evaluator. */
import type { Patch } from '../../../../src/checks/plants/plant.js';
import { library, type RsmHunt, type RsmPlant, shortEpochs } from './places.js';

const quiet: RsmHunt = { runs: 40, steps: 600, nodes: 3, faults: ['delay'], application: 'stock' };

/** Leaders change often, with links in flight. */
const failovers: RsmHunt = {
  ...quiet,
  runs: 200,
  mixed: true,
  faults: ['delay', 'duplicate', 'loss', 'partition'],
  parameters: shortEpochs,
};

/** Leaders hand over and get other code, and no fault slows them down. */
const handOvers: RsmHunt = {
  ...quiet,
  runs: 200,
  mixed: true,
  systemOptions: { handOvers: true, builds: true, changes: false },
};

const shop: RsmHunt = { ...quiet, runs: 200, application: 'shop' };

const patch = (file: string, find: string, replace: string): Patch => ({
  file: library(`effects/${file}`),
  find,
  replace,
});

const plant = (
  id: string,
  title: string,
  hunt: RsmHunt,
  patches: readonly Patch[],
  checks: RsmPlant['checks'] = ['INV'],
): RsmPlant => ({
  id,
  title,
  seenIn: 'folklore',
  planted: patches[0]?.file.endsWith('/store.js') ? 'the store, which host and judge share' : 'the evaluator',
  checks,
  patches,
  simulatedOnly: true,
  hunt,
});

/** The plants of effects. */
export const effectPlants: readonly RsmPlant[] = [
  plant(
    'EF1',
    'an effect applies to another state than the one on which it was computed',
    // The effect of a session that is evicted meanwhile leaves a gap in the chain.
    { ...handOvers, parameters: { sessionsMax: 2, sessionIdleMs: 0, batchBytesMax: 1 << 18, heldBytesMax: 1 << 26 } },
    [patch('store', 'link !== undefined && isNext(store, link)', 'link !== undefined && store.staged.length === 0')],
  ),
  plant('EF2', 'a claim that is ordered twice resets the chain', failovers, [
    patch('store', 'from === store.epoch ?', 'true ?'),
  ]),
  plant(
    'EF3',
    'a claim keeps the staged parts of the last chain',
    // Most effects have parts, and each part takes a round trip.
    { ...handOvers, parameters: { batchBytesMax: 60, heldBytesMax: 60 } },
    [patch('store', 'link: 0, staged: [],', 'link: 0,')],
    ['INV', 'HOST'],
  ),
  plant('EF4', "an effect does not carry its request's digest, so a retry is refused", quiet, [
    patch(
      'evaluator',
      'effectValue(requestDigest(message.value), link)',
      'effectValue(requestDigest(link.bytes), link)',
    ),
  ]),
  plant('EF5', 'a client can submit an effect', quiet, [
    patch('evaluator', 'isEffect(message.value)) return false;', 'isEffect(message.value)) return true;'),
  ]),
  plant('EF6', 'a refusal leaves before the state behind it is committed', quiet, [
    patch(
      'evaluator',
      'this.#extend(chain, draft, reply, request);',
      `if (draft === before) {
        const { session, seqno } = request.message;
        this.#ports.send(request.source, serviceCodec.encode({ tag: 'reply', session, seqno, time: replica.logMs, value: reply }));
      }
      this.#extend(chain, draft, reply, request);`,
    ),
  ]),
  plant(
    'EF7',
    'a leader answers reads without a barrier',
    { ...failovers, faults: ['partition'], strengths: { partition: 1 } },
    [
      patch(
        'read-queue',
        'if (!this.#needsBarrier) return;',
        'this.#permit = { barrier: Infinity, store: this.#store() }; return;',
      ),
    ],
  ),
  plant('EF8', "the service's time leaps at each claim, so timers fire early", { ...quiet, faults: ['partition'] }, [
    patch('chain', 'serviceTime(store, applicationMs) - nowMs', 'serviceTime(store, applicationMs) - nowMs + 400'),
  ]),
  plant('EF9', 'a timer whose request fails is deleted', quiet, [
    patch(
      'service-runner',
      "withFailed(timers, timer, executed.cause ?? 'error', nowMs)",
      'changedTimers(timers, [{ key: timer.key }], nowMs)',
    ),
  ]),
  plant(
    'EF10',
    'a node never claims again after its chain has ended',
    { ...quiet, systemOptions: { handOvers: true, builds: false, changes: false } },
    [patch('evaluator', '#claim(store) {', '#claim(store) { if (this.hasClaimed) return; this.hasClaimed = true;')],
    ['LIVE'],
  ),
  plant('EF11', 'a leader with old code does not hand over to a member with the new', handOvers, [
    patch('rollout', 'if (newer.length > 0)', 'if (false)'),
  ]),
  plant('EF12', "a timer's events are lost", shop, [
    patch('service-runner', '{ ...effects, timerChanges:', '{ state: effects.state, timerChanges:'),
  ]),
  plant('EF13', 'events are dropped once the fastest consumer has passed them', shop, [
    patch(
      'event-log',
      'one[1].cursor < (slowest?.[1].cursor ?? Infinity)',
      'one[1].cursor > (slowest?.[1].cursor ?? -1)',
    ),
  ]),
  plant('EF14', 'a reader silently skips the events that are gone', shop, [
    patch('event-operations', 'if (!continuesAfter(log, next))', 'if (false)'),
  ]),
  plant('EF15', 'a delayed acknowledgement moves a cursor back', shop, [
    patch('event-operations', 'Math.max(before.cursor, id)', 'id'),
  ]),
  plant('EF16', 'a leader serves events that have not committed', shop, [
    patch(
      'evaluator',
      '{ ...contentsOf(store), limitBytes',
      '{ ...contentsOf(store), events: this.#phase.chain.tip.events, limitBytes',
    ),
  ]),
  plant('EF17', 'a refusal is not kept under its idempotency key', shop, [
    patch('idempotent-call', 'if (!answer.isFinal)', 'if (!answer.isFinal || answer.draft === draft)'),
  ]),
  plant('EF18', "a new leader forgets its predecessor's idempotency keys", { ...handOvers, application: 'shop' }, [
    patch('chain', 'this.tip = contentsOf(store);', 'this.tip = contentsOf(store); this.forgets = true;'),
    patch(
      'evaluator',
      'code, events, keys, limitBytes,',
      'code, events, keys: chain.forgets && !(chain.forgets = false) ? undefined : keys, limitBytes,',
    ),
  ]),
  plant('EF19', 'all callers share their idempotency keys', shop, [
    patch('kept-replies', 'JSON.stringify([caller, key])', 'key'),
  ]),
];
