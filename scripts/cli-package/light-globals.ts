// Injected into pictl's bundle. The first use of the global `performance` would load nine of Node's modules.
function elapsedMs(): number {
  return process.uptime() * 1_000;
}

export { elapsedMs as "performance.now" };
