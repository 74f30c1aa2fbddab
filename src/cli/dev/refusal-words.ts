/** What `ironkeel dev` says about an edit that a real deployment could not take as it is. */
import type { ProblemCode } from '../../platform/problem.js';
import type { BuildFacts } from './loaded-build.js';

type Kind = BuildFacts['kind'];

const newCluster = 'a new cluster';

/** Completes "A real deployment would need". */
const needs: Readonly<Record<Kind, string>> = {
  'built in': `${newCluster}, or "ironkeel member" to change its nodes (docs/repair.md)`,
  service: 'a new version of the service, with "upgrade: { from, migrate }" (docs/change-a-service.md)',
  spec: `${newCluster} (docs/pluscal.md)`,
  system: 'a new protocol version that migrates the state (docs/write-a-protocol.md)',
};

const override = /\.? To override this check, use --accept-changed-code\.?/;

/** A node's refusal, without its advice about flags of `serve`. */
export const reasonIn = (refusal: string): string => {
  const reason = refusal
    .replace(/^The node "[^"]*" cannot start: (its )?/, (_, its) => (its ? 'the ' : ''))
    .replace(override, '')
    .replace(/ A change of the state's shape needs a new version.*/, '')
    .replace(
      /,? or start a new cluster in another directory with --data-dir| Choose another directory with --data-dir/,
      '',
    )
    .replace(/\.*$/, '.');
  return reason.charAt(0).toUpperCase() + reason.slice(1);
};

/** The explanation of an edit that does not fit the stored data. */
export const misfitText = (kind: Kind, refusal: string, code: ProblemCode | undefined): string => {
  const isRenamed = kind === 'service' && /\bapplication\b/.test(refusal);
  const ofSettings = isRenamed
    ? `${newCluster}, because the name of the service identifies its data`
    : needs['built in'];
  const need = code === 'otherConfiguration' && kind !== 'spec' ? ofSettings : needs[kind];
  return `The saved code cannot keep the data. ${reasonIn(refusal)}\nA real deployment would need ${need}.`;
};

/** Said once, after the first edit that only `ironkeel dev` applies to existing data. */
export const editNotes: Readonly<Partial<Record<Kind, string>>> = {
  spec: 'A real deployment would need a new cluster for an edit of the algorithm (docs/pluscal.md).',
  system: 'All nodes changed their code at once. A real deployment needs more care (docs/handlers.md#deploy-an-edit).',
};
