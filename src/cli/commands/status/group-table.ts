/** The table of groups that `ironkeel status` and `ironkeel group` print. */

import { table } from '../../../define/tools/table.js';
import { printable } from '../../../platform/text/printable.js';
import { quotaWords } from '../../../tools/status/byte-words.js';
import type { ClusterView } from '../../../tools/status/cluster-view.js';

/** The table; empty for a cluster without groups. */
export const groupTable = ({ groups, nodes }: Pick<ClusterView, 'groups' | 'nodes'>): string => {
  if (groups === undefined) return '';
  const isUp = (member: string): boolean => nodes.some(({ id, state }) => id === member && state === 'up');
  const hasQuotas = groups.some(({ quota }) => quota !== undefined);
  const rows = groups.map(({ name, state, leader = '', members, quota }) => {
    const up = members.length === 0 ? '' : `${members.filter(isUp).length} of ${members.length}`;
    return [name, state, members.join(', '), up, leader, ...(hasQuotas ? [quota ? quotaWords(quota) : ''] : [])].map(
      printable,
    );
  });
  return table(['group', 'state', 'members', 'up', 'leader', ...(hasQuotas ? ['quota'] : [])], rows);
};
