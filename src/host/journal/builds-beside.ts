/** Where a node keeps the builds of its service for audits. */
import { join } from 'node:path';

/** The directory of `node`'s builds, inside its journal directory. */
export const buildsBeside = (journal: string, node: string): string => join(journal, `${node}.builds`);
