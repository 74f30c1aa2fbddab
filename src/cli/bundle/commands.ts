/** The commands in the bundle. They operate a cluster. */
export const bundledCommands: readonly string[] = [
  'serve',
  'init',
  'client',
  'events',
  'status',
  'dashboard',
  'member',
  'group',
  'parameter',
  'resolve',
  'snapshot',
  'config',
  'keys',
];
