import type { Term } from '../birth/messages.js';
import type { Witness } from '../birth/witness.js';
import { letsForgottenIn, type SystemDefinition } from '../refinement/definition.js';
import type { HostOf, HostTypes } from '../refinement/system-types.js';
import { currentVersion } from '../refinement/versions.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { FolderLock } from '../storage/folder-lock.js';
import type { ClusterConfig } from '../system/cluster-file/cluster-file.js';
import { AuditJournal } from './audit-journal.js';
import { type Durable, openDurable } from './durable-node.js';
import { constantsOf, NodeJudge } from './node-judge.js';
import { InitViolation, type ServeOptions } from './serve-options.js';

/** What a node has besides its socket. */
export interface NodeParts<T extends HostTypes> {
  readonly constants: T['constants'];
  readonly host: HostOf<T>;
  readonly judge: NodeJudge<T>;
  /** For audits. */
  readonly journal: AuditJournal<T['action']> | undefined;
  readonly durable: Durable<T> | undefined;
  readonly lock: FolderLock;
  /** Hands over who is told that the disk fails. */
  readonly onDiskFailure: (callback: (error: Error) => void) => void;
}

/** Makes them. `Left`: one sentence without its first words. Throws an `InitViolation`. */
export const partsOf = async <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: ClusterConfig,
  terms: readonly Term[],
  options: ServeOptions,
  constants: T['constants'],
  lock: FolderLock,
  witness: Witness,
): Promise<E.Either<string, NodeParts<T>>> => {
  const { me, check, dataDir, join = false, journal: journalDir, times, onStateNotWritten } = options;
  const host = definition.createHost(constants, me);
  const judges = await constantsOf(definition, config, 'judge');
  const judge = await NodeJudge.of(definition, config, me, host, check, judges);
  const init = judge.begin();
  if (E.isLeft(init)) throw new InitViolation(init.left);
  let fail: (error: Error) => void = () => undefined;
  const isNew = isNewAmong(config.nodes, me);
  const durable =
    dataDir === undefined
      ? E.right(undefined)
      : await openDurable({
          ...{ definition, config, me, constants: judges, keeper: judge, directory: dataDir, terms, joins: join },
          mayRejoin: letsForgottenIn(definition) && canReturn(definition, config, { ...options, join: true }),
          onSetAside: options.onStorageSetAside,
          witness,
          lock,
          syncTimes: times?.sync,
          onFailure: (error) => fail(error),
          onStateNotWritten,
        });
  if (E.isLeft(durable)) return durable;
  if (durable.right === undefined) witness.start(new Map());
  if (isNew && !join && durable.right?.kept.store.birth === null)
    return E.left(
      'it is not a founding node, and has no state. Start it with --join, and then run ironkeel member add unless it is already a member',
    );
  const kept = durable.right?.kept;
  const journal =
    journalDir === undefined
      ? E.right(undefined)
      : AuditJournal.open({ config, me, directory: journalDir, protocolVersion: currentVersion(definition), kept });
  if (E.isLeft(journal)) return journal;
  if (durable.right?.isRenewed === true) journal.right?.returned(durable.right.kept.store.life);
  const onDiskFailure = (callback: typeof fail): void => {
    fail = callback;
  };
  return E.right({ constants, host, judge, journal: journal.right, durable: durable.right, lock, onDiskFailure });
};

/**
 * Whether a node that has forgotten takes part again: its system lets it in, the others are a majority without it, and
 * it is in memory, or its operator says so.
 */
export const canReturn = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  { nodes }: Pick<ClusterConfig, 'nodes'>,
  { me, dataDir, join = false }: ServeOptions,
): boolean => {
  // Where members come and go the others may be a majority without it, however many the file names.
  const own = nodes.find(({ address }) => address === me)?.group;
  const peers = nodes.filter(({ group }) => group === own);
  const hasOthers = peers.length > 2 || peers.some(({ joined }) => joined === true);
  const isLetIn = isNewAmong(nodes, me) ? definition.returning !== undefined : letsForgottenIn(definition) && hasOthers;
  return isLetIn && (dataDir === undefined || join);
};

/** Whether the node at `me` came after the cluster had begun. */
const isNewAmong = (nodes: ClusterConfig['nodes'], me: EndPoint): boolean =>
  nodes.some(({ address, joined }) => address === me && joined === true);

/** Why `--join` makes no sense for this node, if it does not. */
export const objectionToJoin = <T extends HostTypes>(
  definition: SystemDefinition<T>,
  config: Pick<ClusterConfig, 'nodes'>,
  options: ServeOptions,
): string | undefined =>
  options.join === true && !canReturn(definition, config, options)
    ? '--join applies only to nodes marked "joined", and to ironrsm clusters of three or more replicas. If the cluster has grown, list all its members in the configuration'
    : undefined;
