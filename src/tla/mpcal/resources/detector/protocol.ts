/**
 * The model of the failure detector and the leader oracle (Chandra and Toueg, JACM 1996). A node is suspected from a
 * timeout after its last heartbeat until its next one. The leader is the first candidate that is not suspected.
 */
import type { Access, ModelIo, ResourceModel } from '../../shared/resource.js';
import { type Data, isSet, setOf } from '../../values/index.js';
import { readFromEnvironment } from '../environment.js';
import {
  type DetectorSettings,
  type DetectorState,
  heartbeat,
  isOracle,
  subjectOf,
  suspected,
  unwatched,
} from './settings.js';

const isSuspected = (settings: DetectorSettings, state: DetectorState, process: Data): boolean => {
  const node = settings.nodeOf(process);
  if (node === settings.node) return state.isSilent;
  return node === undefined || state.deadlines[node - 1] === suspected;
};

const answer = (settings: DetectorSettings, state: DetectorState, access: Access, io: ModelIo): Data | undefined => {
  if (!isOracle(access.use)) {
    const verdict = isSuspected(settings, state, subjectOf(access));
    readFromEnvironment(io.cells, access, verdict);
    return verdict;
  }
  const trusted = settings.candidates.filter((candidate) => !isSuspected(settings, state, candidate));
  const [leader] = trusted;
  if (leader !== undefined)
    readFromEnvironment(io.cells, access, leader, isSet(io.cells.get(access)) ? setOf(trusted) : leader);
  return leader;
};

const isRunning = (deadline: number): boolean => deadline !== suspected && deadline !== unwatched;

const ticked = (settings: DetectorSettings, state: DetectorState, io: ModelIo): DetectorState => {
  const deadlines = state.deadlines.map((at) => (isRunning(at) && at <= io.nowMs ? suspected : at));
  if (io.nowMs < state.heartbeatAtMs) return { ...state, deadlines };
  for (const node of state.isSilent ? [] : settings.watchers) io.send(node, heartbeat);
  return { ...state, deadlines, heartbeatAtMs: io.nowMs + settings.heartbeatMs };
};

export const detectorModel = (settings: DetectorSettings): ResourceModel<DetectorState> => ({
  init: {
    heartbeatAtMs: 0,
    deadlines: Array.from({ length: settings.nodeCount }, () => unwatched),
    isSilent: false,
    wronglySuspected: 0,
  },
  boot: (state, _seed, { nowMs }) => ({
    ...state,
    heartbeatAtMs: nowMs,
    deadlines: state.deadlines.map((_, i) =>
      settings.watched.includes(i + 1) ? nowMs + settings.timeoutMs : unwatched,
    ),
  }),
  read: (state, access, io) => {
    const value = answer(settings, state, access, io);
    return value === undefined ? undefined : { state, value };
  },
  write: (state, access, value, { cells }) => {
    cells.write(access, value);
    const [subject, isSilent] = isOracle(access.use) ? [value, true] : [subjectOf(access), value === true];
    return settings.nodeOf(subject) === settings.node && isSilent !== state.isSilent ? { ...state, isSilent } : state;
  },
  receive: (state, node, payload, { nowMs }) => {
    if (payload !== heartbeat || !settings.watched.includes(node)) return undefined;
    return {
      ...state,
      deadlines: state.deadlines.with(node - 1, nowMs + settings.timeoutMs),
      wronglySuspected: state.deadlines[node - 1] === suspected ? node : state.wronglySuspected,
    };
  },
  dueAtMs: ({ heartbeatAtMs, deadlines }) => Math.min(heartbeatAtMs, ...deadlines.filter(isRunning)),
  tick: (state, io) => ticked(settings, state, io),
});
