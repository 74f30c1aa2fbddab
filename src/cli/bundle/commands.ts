/** The commands in the bundle. They operate a cluster, and only its configuration can make them load a user's code. */
export const bundledCommands: readonly string[] = [
  'serve',
  'client',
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

/** The other forms of `snapshot` run the system that a file names, so only the backup of a cluster counts. */
export const isBundled = ([command = '', ...words]: readonly string[]): boolean =>
  command === 'snapshot'
    ? words[0] === 'save' && !words.includes('--') && words.some((word) => /^--config(=|$)/.test(word))
    : bundledCommands.includes(command);
