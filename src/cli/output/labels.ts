/**
 * Plain labels for built-in goals, faults and models. Their names cannot change, because JSON output, flags, triggers
 * and checkpoints contain them.
 */

/** The label of each goal whose name is hard to read. */
const goalLabels: ReadonlyMap<string, string> = new Map([
  ['session gave room to another', 'idle session evicted'],
  ['session of a key that had its share ended', 'session evicted by sessionShare'],
  ['no room for a session', 'session table full'],
  ['client told that its session ended', 'client notified of an ended session'],
  ['reply gone', 'cached reply evicted'],
  ['retry answered from what is kept', 'retry answered from the reply cache'],
  ['read that waited for operations', 'read waited for execution'],
  ['reads turned away', 'reads refused'],
  ['thrifty round', 'read round sent to a quorum only'],
  ['forgetful replica let in again', 'replica rejoined after losing its state'],
  ['batch of an earlier configuration void', 'batch of an earlier configuration skipped'],
  ['replica awaited', 'learner added'],
  ['new replica let in', 'learner promoted'],
  ['four members got a fifth', 'fifth member added'],
  ['two changes held at once', 'two membership changes pending'],
  ['piece held back by the bytes unacked', 'piece delayed by deliveryBytesMax'],
  ['delivery accepted that tells of sessions', 'delivery with session records accepted'],
  ['sessions told apart from a delegate', 'session records sent separately'],
  ['move taken back', 'move cancelled'],
  ['piece taken back that had come', 'piece cancelled after it arrived'],
  ['all have begun', 'all nodes have started'],
  ['who forgot was told', 'a node that lost its state is refused'],
  [
    'born again when nobody remembered, and served both times',
    'a second cluster serves after all state of the first is lost',
  ],
  ['as many steps wait for a disk as may', 'the most steps allowed wait for a sync'],
  ['it took effect before', 'an abandoned request executed before its deadline'],
  [
    'it took effect before, at the host that the key moved to',
    "an abandoned request executed before its deadline, at the key's new host",
  ],
  ['it comes too late', 'a request arrives after its deadline'],
  ['a copy comes too late', 'a copy of a request arrives after its deadline'],
  ['a key is on its way', 'a key is in transit'],
  ['the second host answers what the first one executed', 'the second host answers a request that the first executed'],
  ['the old configuration chose what is void', 'the old configuration chose a batch that is skipped'],
  ['a request that was executed is asked again', 'an executed request is retried'],
  [
    'what an ended session did not execute is executed in the next one',
    'a request left over from an ended session executes in the next',
  ],
]);

/** The text to print for a goal. It keeps the prefix that a stack or a group adds, as in `inner.redirect`. */
export const goalLabel = (name: string): string => name.replace(/[^.]+$/, (goal) => goalLabels.get(goal) ?? goal);

/** The meaning of each fault whose name does not say what it does. */
const faultMeanings: ReadonlyMap<string, string> = new Map([
  ['stranger', 'unauthorized sender'],
  ['forget', 'state loss'],
]);

/** The text to print for a fault. It starts with the name that `--faults` takes. */
export const faultLabel = (name: string): string => {
  const meaning = faultMeanings.get(name);
  return meaning === undefined ? name : `${name} (${meaning})`;
};

/** The text to print for a model's name. */
export const modelLabel = (name: string): string =>
  name
    .replace(/ orders to refuse$/, ' admin commands to refuse')
    .replace(/^the birth of (\d+) members that lose their memory/, 'the bootstrap of $1 members that lose their state');
