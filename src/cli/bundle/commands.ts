/** The commands in the bundle. They operate a cluster, and only its configuration can make them load a user's code. */
export const bundledCommands: readonly string[] = [
  'serve',
  'client',
  'status',
  'dashboard',
  'member',
  'group',
  'parameter',
  'config',
  'keys',
];
