/** The journal that a node of `serve` writes for audits, if it was asked to. */
import { type JournalIdentity, JournalWriteError, JournalWriter } from '../host/journal/index.js';
import { firstConfiguration } from '../network/membership.js';
import { writtenNode } from '../refinement/definition.js';
import { actionText } from '../refinement/host/action-text.js';
import { versionField } from '../refinement/versions.js';
import type { EndPoint } from '../spec/endpoint.js';
import { E } from '../spec/prelude.js';
import type { ClusterConfig } from './cluster-file/cluster-file.js';

/** Whose records they are: the node at `me`. */
export const journalIdentity = (
  { cluster, system, application, nodes, administrators, parameters }: ClusterConfig,
  me: EndPoint,
): Omit<JournalIdentity, 'incarnation'> => ({
  ...{ system, cluster, configuration: firstConfiguration, application: application ?? null },
  ...{ nodes: nodes.map(writtenNode), parameters },
  node: nodes.find(({ address }) => address === me)?.id ?? me,
  ...(administrators && { administrators }),
});

/**
 * Begins the journal of the node at `me` in `directory`. `cameBack`: its first step follows on a state that is in no
 * journal, which an audit must know. `Left`: one sentence without its first words.
 */
export const openNodeJournal = <W>(
  config: ClusterConfig,
  me: EndPoint,
  directory: string,
  cameBack: boolean,
  protocolVersion: number,
): E.Either<string, JournalWriter<W>> => {
  try {
    const identity = { ...journalIdentity(config, me), ...versionField(protocolVersion) };
    const journal = new JournalWriter<W>({ directory, identity, actionText });
    if (cameBack) journal.mark('recovered', 0);
    return E.right(journal);
  } catch (error) {
    if (error instanceof JournalWriteError) return E.left(`its journal ${error.message}`);
    throw error;
  }
};
