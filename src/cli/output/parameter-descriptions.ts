/**
 * The descriptions that `config parameters` prints and docs/configuration.md lists. A released parameter's own text is
 * part of its exported type and of `--json`, so it cannot be reworded where it is declared.
 */
const descriptions: ReadonlyMap<string, string> = new Map([
  ['operations that the log may hold above the truncation point', 'batches in the log above the truncation point'],
  [
    'bytes voted for and not truncated above which no request is proposed',
    'bytes of votes above the truncation point at which the leader stops proposing',
  ],
  ['requests in one batch', 'requests per batch'],
  [
    'bytes of one batch; a single request may exceed it',
    'bytes per batch, or per group of read replies. A single item may exceed it',
  ],
  [
    "bytes of one request's value",
    'bytes per request; the default fits a 1 MiB value. Larger requests get REQUEST_TOO_LARGE',
  ],
  [
    'requests held for execution; more are ignored, and asked again',
    'pending requests per replica. More are ignored, and clients retry',
  ],
  [
    'bytes of requests held, above which long ones are ignored',
    'bytes of pending requests and reads. Beyond it, only those up to heldBytesMax / requestsHeldMax bytes are accepted',
  ],
  ['sessions that live at once; a further one replaces an idle one, or waits', 'open sessions'],
  [
    "unused for longer, by the log's clock, a session may be replaced",
    'idle time after which a session can be evicted',
  ],
  [
    'sessions that one key may have; a further one ends its least recently used',
    'sessions per client key; one more evicts its least recently used. No limit without keys',
  ],
  ['seqnos above its floor that a session may use', 'outstanding requests per session'],
  ['bytes of replies kept for retries; beyond, those of idle sessions go', 'bytes of replies kept for retries'],
  [
    'operations proposed and not yet executed, above which batches fill',
    'batches in flight before requests accumulate',
  ],
  [
    'packets that a host takes in one step, beside one of each other replica',
    'packets per step, plus one from each other replica',
  ],
  ["2a's sent again in one progress check", 'proposals resent per progress check'],
  ['executed batches kept for replicas that lag', 'executed batches kept for lagging replicas'],
  [
    'bytes of executed batches that are kept for replicas that lag',
    'bytes of executed batches kept for lagging replicas',
  ],
  ['batches in one supply to a replica that lags', 'batches per catch-up message'],
  ['bytes of batches in one supply to a replica that lags', 'bytes per catch-up message. A single batch may exceed it'],
  ['bytes of one piece of a state that is transferred', 'approximate bytes per piece of a state transfer'],
  [
    'how often a piece is asked for again before the transfer is begun anew',
    'silent progress checks before a piece is requested again',
  ],
  ['between two heartbeats', 'heartbeat interval'],
  ['between two heartbeats where nothing is outstanding', 'heartbeat interval when idle'],
  [
    'an epoch: a request that outlives the next one makes a replica suspect the view',
    'a request that waits one to two such periods makes a replica suspect the leader',
  ],
  [
    'the longest epoch, after views that brought nothing forward',
    'limit for viewTimeoutMs, which doubles with each failed view',
  ],
  [
    'between two progress checks; doubled while they bring nothing forward',
    'time without progress before a retransmission',
  ],
  ['the longest time between two progress checks', 'limit for the backoff of retransmitPeriodMs'],
  ['bytes of the longest key', 'key size'],
  ['bytes of the longest value', 'value size'],
  [
    'seqnos above its floor that a session may use, and the records kept for it',
    'outstanding sequence numbers per session',
  ],
  ['sessions that a host remembers before it lets the oldest expire', 'sessions per host'],
  ['session numbers of each host that are announced at once, ahead of their use', 'session numbers announced at once'],
  ['sessions that one message between hosts tells of', 'sessions per message'],
  [
    'bytes of the pairs of one delegate; a larger single pair travels alone',
    'bytes per piece of a move. A larger pair travels alone',
  ],
  ['pairs of one delegate', 'keys per piece'],
  ['how long a host that has sent a delegate waits before the next', 'pause after each piece, across all moves'],
  ['messages to another host without an ack: the flow control of moves', 'unacknowledged messages per peer'],
  [
    'bytes of such messages from which on no further piece of a move is sent',
    'unacknowledged bytes per peer. A single message may exceed it',
  ],
  [
    'bytes of such messages for which resending waits a millisecond longer',
    'unacknowledged bytes that add 1 ms to the retransmission timeout, so that the receiver can store them. Slow links need no other value',
  ],
  ['moves under way from one host', 'concurrent moves from one host'],
  ['how long an unacked message waits before it is sent again; doubled each time', 'initial retransmission timeout'],
  ['the longest such wait', 'limit for the backoff of resendMs'],
  [
    'messages sent again to one host at a time',
    'messages resent to a peer at once. Below deliveriesMax, every message is sent twice after one loss',
  ],
  ['ranges in one status', 'ranges per status message'],
  ['how long a host counts requests for the load that it reports', 'period over which load is counted'],
  ['packets that a host takes in one step', 'packets per step'],
  [
    'bytes of long values after which a step takes no further packet',
    'bytes of large values per step. Large means above stepBytesMax / receiveMax',
  ],
  [
    "between a leader's heartbeats, and between a candidate's requests",
    "interval of a leader's heartbeats, and of a candidate's requests",
  ],
  [
    'how long a granter waits for word that its grant arrived before it asks again',
    'how long a node waits for the acknowledgement of its grant before it retries',
  ],
]);

/** The text to print for a parameter's declared meaning. */
export const parameterDescription = (meaning: string): string => descriptions.get(meaning) ?? meaning;
