/** Audit: the journals of real nodes, reduced to one behavior of atomic steps and judged (docs/lincheck.md). */
export {
  type AuditedNode,
  type AuditFound,
  type AuditOptions,
  type AuditReport,
  type Audits,
  auditsOf,
  type RunningAudit,
} from './audit.js';
export type { AuditedSystem, Retained } from './audited-system.js';
export { type ClusterJournals, findJournals, type NodeJournal, type Unauditable } from './journals.js';
