/** The CPU time of all threads of this process, in milliseconds. Unlike a clock, it ignores a busy machine. */
export const processCpuMs = (): number => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};
