/** Sets up what a real node needs for a user's code: the check at its start, and the limiter. */

import { systemDisk } from '../../host/disk.js';
import { buildsBeside } from '../../host/journal/builds-beside.js';
import type { JournalHeader } from '../../host/journal/index.js';
import type { Transport } from '../../network/transport.js';
import type { ControlProtocol } from '../../node/bootstrap/control-table.js';
import type { Environment } from '../../node/environment.js';
import type { NodeJudge } from '../../node/node-judge.js';
import { hasIdentity } from '../../node/storage/identity.js';
import type { Problem } from '../../platform/problem.js';
import { clusterIn, type SystemDefinition } from '../../refinement/definition.js';
import type { LoggedFacts, ServiceView } from '../../refinement/service-control.js';
import type { HostTypes } from '../../refinement/system-types.js';
import { equalValues } from '../../refinement/values/index.js';
import { E } from '../../spec/prelude.js';
import { CodeGuard } from '../builds/guard/code-guard.js';
import { type ServiceCode, serviceCodeOf } from '../builds/service-code.js';
import type { ClusterConfig } from '../config/cluster-file.js';
import { runtimeParameterTable } from '../config/runtime-parameters.js';
import { ProcessLimiter } from '../limiter/process-limiter.js';
import type { ServeOptions } from './serve-options.js';
import { ServiceCheck } from './service-check.js';

interface CodeParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterConfig;
  readonly options: ServeOptions;
  readonly judge: NodeJudge<T>;
  readonly transport: Transport<T['message']>;
  readonly mayRejoin: boolean;
  /** Gives `receiver` the control messages about code. */
  readonly listen: (receiver: ControlProtocol) => void;
  readonly closeWithNode: (part: { close(): void }) => void;
  readonly onLateObjection: (why: Problem) => void;
}

export interface CodeChecks<T extends HostTypes> {
  readonly environment: Pick<Environment<T>, 'codeCheck' | 'limiter' | 'build'>;
  /** The state whose changes the WAL's digests cover. */
  digestedState(): unknown;
  /** `header`, with the module that replays its WAL. */
  replayHeader(header: JournalHeader): Promise<JournalHeader>;
  /** Adds what is known of the code to a reason why the node cannot start. */
  explain(why: Problem): Problem;
}

/**
 * The configured module replays a WAL, wherever the code was before. A WAL of an early release has no digests that
 * would show an edit, so it keeps its own module while that still loads.
 */
const withModule = async <T extends HostTypes>(
  { definition, config, judge }: CodeParts<T>,
  header: JournalHeader,
): Promise<JournalHeader> => {
  const configured = { ...header, application: config.application ?? null };
  if (header.hasStateDigests === true || header.application === configured.application) return configured;
  const own = await definition.constantsFor(clusterIn(header), 'judge');
  const isSame = E.isRight(own) && equalValues(definition.agreed(own.right), definition.agreed(judge.constants));
  return isSame ? header : configured;
};

const limiterFor = <T extends HostTypes>(parts: CodeParts<T>, code: ServiceCode | undefined): ProcessLimiter => {
  const { dataDir: directory, onCallAborted, onCrashFound } = parts.options;
  const limiter = new ProcessLimiter({
    cpuMsMax: parts.config.requestCpuMsMax ?? runtimeParameterTable.requestCpuMsMax[0],
    directory,
    isRestart: directory !== undefined && hasIdentity(systemDisk, directory),
    killsHangs: true,
    calls: parts.options.times?.calls,
    onCallAborted,
    onCrashFound,
  });
  if (code !== undefined) code.deployment.limiter = limiter;
  parts.closeWithNode(limiter);
  return limiter;
};

/** For a system that runs a user's code. `Left`: why the node cannot start. */
export const codeChecksFor = async <T extends HostTypes>(
  parts: CodeParts<T>,
): Promise<E.Either<string, CodeChecks<T>>> => {
  const { definition, config, options, judge, transport, mayRejoin } = parts;
  const userState = (): unknown => judge.userState;
  const code = serviceCodeOf(definition.userCode?.machineOf?.(judge.constants));
  const access = definition.versions?.switchover?.service;
  const view = (): ServiceView<T['message']> | undefined =>
    judge.state === undefined ? access?.inHost(judge.host) : access?.inState(judge.state);
  if (code !== undefined && view() !== undefined) {
    const { me, journal } = options;
    const journalNotes = journal && buildsBeside(journal, config.nodes.find(({ address }) => address === me)?.id ?? me);
    const logged = (): LoggedFacts | undefined => view()?.loggedCode();
    const check = new ServiceCheck({ code, options, transport, userState, journalNotes, logged });
    parts.listen(check);
    const peers = config.nodes.map(({ address }) => address).filter((address) => address !== me);
    if (mayRejoin) await check.learnFirstVersion(peers);
    return E.right({
      environment: { codeCheck: check, limiter: limiterFor(parts, code), build: () => check.build },
      digestedState: check.digestedState,
      replayHeader: (header) => withModule(parts, header),
      explain: (why) => why,
    });
  }
  const guard = await CodeGuard.of({ ...parts, constants: judge.constants });
  parts.listen(guard);
  parts.closeWithNode(guard);
  const prepared = await guard.prepare(mayRejoin);
  if (E.isLeft(prepared)) return prepared;
  return E.right({
    environment: { codeCheck: guard, limiter: limiterFor(parts, code) },
    digestedState: userState,
    replayHeader: (header) => {
      guard.replays(header);
      return withModule(parts, header);
    },
    explain: (why) => guard.explain(why),
  });
};
