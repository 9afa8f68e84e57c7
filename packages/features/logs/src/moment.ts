const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/**
 * @param time a value of `logTimeSchema`: a timestamp, or an age such as `10m`
 * @returns Unix time in ms
 */
export function momentOf(time: string, nowMs: number): number {
  const [, count, unit = ""] = /^(\d+)([smhd])$/.exec(time) ?? [];
  return count === undefined ? Date.parse(time) : nowMs - Number(count) * (UNIT_MS[unit] ?? 0);
}
