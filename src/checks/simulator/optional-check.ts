/**
 * A simulator check that can be turned off, so that it does not report a bug before the check under test does.
 *
 * - `conduct`: the host's obligations, such as waking in time.
 * - `detours`: the differential tests after a run.
 * - `early replies`: a reply that leaves before its step is on disk must be justified by what is on disk.
 * - `recovered state`: a restarted node must recover a state that it was in.
 * - `torn writes`: crash points also test power failures that keep only some of the unsynced writes.
 */
export type OptionalCheck = 'conduct' | 'detours' | 'early replies' | 'recovered state' | 'torn writes';
