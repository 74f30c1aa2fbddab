/** A system's extensions to the command line (docs/extend.md). Every part is optional. */
import type { BenchTool } from './bench.js';
import type { StatusTool } from './cluster-status.js';
import type { SystemCommand } from './commands.js';
import type { ClientOperations } from './operations.js';
import type { ServiceTool } from './service.js';
import type { ShardsTool } from './shards.js';
import type { StoreTool } from './store.js';

/** The tools of a system. A module that exports these names is one, as in `tools: () => import('./tools.js')`. */
export interface SystemTools {
  /** Operations of `ironkeel client`. They take precedence over those of `store` and over the system's `asks`. */
  readonly operations?: ClientOperations;
  readonly store?: StoreTool;
  /** Replaces what `ironkeel status` asks and shows. */
  readonly status?: StatusTool;
  /** The key ranges that the dashboard shows. */
  readonly shards?: ShardsTool;
  /** Whether the system stops without any one of its nodes. `status` and the dashboard then report an outage. */
  readonly needsEveryNode?: boolean;
  readonly bench?: BenchTool;
  /** Subcommands by name. A built-in command of the same name takes precedence. */
  readonly commands?: Readonly<Record<string, SystemCommand>>;
  readonly service?: ServiceTool;
}
