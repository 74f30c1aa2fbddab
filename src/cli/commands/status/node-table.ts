/** The table of nodes that `ironkeel status` prints. */

import { table } from '../../../define/tools/table.js';
import { isVolumeLimit } from '../../../node/storage/volume-limit.js';
import type { StatusFields } from '../../../operations/admin/status.js';
import { printable } from '../../../platform/text/printable.js';
import { byteWords, quotaWords } from '../../../tools/status/byte-words.js';
import type { Amount, NodeView } from '../../../tools/status/cluster-view.js';
import { transferWords } from '../../../tools/status/transfer-watch.js';

/** What is known about a node. */
export interface NodeRow {
  readonly view: NodeView;
  /** From the system's own status request; `undefined` for no reply. */
  readonly fields: StatusFields | undefined;
  /** The IDs of the nodes that it waits for before the cluster bootstraps; `undefined` if it does not wait. */
  readonly waitsFor: readonly string[] | undefined;
}

type Column = readonly [name: string, cell: (row: NodeRow) => string | undefined];

const shownValue = (value: string | number | boolean | undefined): string | undefined =>
  typeof value === 'boolean' ? (value ? 'yes' : 'no') : value?.toString();

const shownAmount = (amount: Amount | undefined): string | undefined => {
  if (amount === undefined) return undefined;
  const singular = amount.unit.replace(/ies$/, 'y').replace(/(?<=ch|sh|x|ss)es$|s$/, '');
  return `${amount.value} ${amount.value === 1 ? singular : amount.unit}`;
};

const quotaOf = ({ view: { quota } }: NodeRow): string | undefined => {
  if (quota === undefined) return undefined;
  const { isReached, setBy } = quota;
  const used = quotaWords(quota);
  return `${isReached ? 'FULL: ' : ''}${used}${setBy === undefined ? '' : `, set by ${setBy}`}`;
};

const stateOf = ({ view, waitsFor }: NodeRow): string => {
  if (view.state === 'down') return 'no answer';
  if (view.state !== 'starting' || waitsFor === undefined) return view.state;
  return waitsFor.length === 0 ? 'waiting for bootstrap' : `waiting for ${waitsFor.join(', ')}`;
};

const roleOf = ({ view, fields }: NodeRow): string | undefined => shownValue(fields?.role) ?? view.role;

const commonColumns: readonly Column[] = [
  ['id', ({ view }) => view.id],
  ['group', ({ view }) => view.group],
  ['address', ({ view }) => view.address],
  ['state', stateOf],
  ['role', roleOf],
  ['release', ({ view }) => view.release],
  ['protocol', ({ view }) => shownValue(view.protocolVersion)],
  ['lag', ({ view }) => shownAmount(view.lag)],
  ['transfer', ({ view: { transfer } }) => transfer && `from ${transfer.from}: ${transferWords(transfer)}`],
  [
    'warning',
    ({ view: { storeTooLarge: sizes } }) =>
      sizes &&
      `its ${isVolumeLimit(sizes.limitBytes) ? 'volume' : 'memory'} is enough for ${byteWords(sizes.limitBytes)}, but the store holds ${byteWords(sizes.usedBytes)}`,
  ],
  ['size', ({ view }) => shownAmount(view.size)],
  ['revision', ({ view }) => shownValue(view.figures?.etcd_revision)],
  ['leases', ({ view }) => shownValue(view.figures?.etcd_leases)],
  ['watchers', ({ view }) => shownValue(view.figures?.etcd_watchers)],
  ['on disk', ({ view }) => (view.storageBytes === undefined ? undefined : byteWords(view.storageBytes))],
  ['quota', quotaOf],
  ['requests/s', ({ view }) => view.requestsPerSecond?.toFixed(0)],
];

/** A system that reports lag or size has described its nodes. Its own fields are then details, for `verbose`. */
const systemColumns = (rows: readonly NodeRow[], verbose: boolean): readonly Column[] => {
  const isDescribed = rows.some(({ view }) => view.lag !== undefined || view.size !== undefined);
  if (isDescribed && !verbose) return [];
  // Nodes in different roles may report different fields.
  const names = [...new Set(rows.flatMap(({ fields }) => Object.keys(fields ?? {})))];
  return names
    .filter((name) => name !== 'role' && name !== 'takesPart')
    .map((name) => [name === 'belongs' ? 'voting' : name, ({ fields }) => shownValue(fields?.[name])]);
};

/** The table, without the columns that are empty for every node. */
export const nodeTable = (rows: readonly NodeRow[], verbose: boolean): string => {
  const columns = [...commonColumns, ...systemColumns(rows, verbose)].filter(([, cell]) =>
    rows.some((row) => cell(row) !== undefined),
  );
  return table(
    columns.map(([name]) => name),
    rows.map((row) => columns.map(([, cell]) => printable(cell(row) ?? ''))),
  );
};
