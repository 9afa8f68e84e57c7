/**
 * Measures the CPU time that this thread spends on some work. Unlike elapsed time, it does not grow while other programs
 * or a slow disk make the thread wait.
 *
 * @returns milliseconds
 */
export async function cpuTimeMs(work: () => unknown): Promise<number> {
  const before = process.threadCpuUsage();
  await work();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}
