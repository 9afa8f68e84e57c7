import type { AppNode, AppPlan, AppView, NodePlan, PublishedPort } from "@pi-controller/apps/contract";

export type Instance = AppView["instances"][number];
export type Service = Instance["services"][number];
type Volume = NodePlan["services"][number]["volumes"][number];

/** Such as `8080 → 80` or `127.0.0.1:53 → 53/udp`. Docker lists a port for IPv4 and for IPv6, which is shown once. */
export function portTexts(ports: readonly PublishedPort[]): string[] {
  const texts = ports.map(({ address, protocol, published, target }) => {
    const host = address.includes(":") ? `[${address}]:` : `${address}:`;
    const prefix = ["", "0.0.0.0", "::"].includes(address) ? "" : host;
    return `${prefix}${published ?? "any port"} → ${target}${protocol === "tcp" ? "" : `/${protocol}`}`;
  });
  return [...new Set(texts)];
}

export function volumeText({ isReadOnly, source, target }: Volume): string {
  return `${source || "volume"} → ${target}${isReadOnly ? " (read-only)" : ""}`;
}

export function serviceStateText({
  exitCode,
  health,
  state,
}: Pick<Service, "exitCode" | "health" | "state">): string {
  if (state === "exited") return exitCode === null ? state : `exited with code ${exitCode}`;
  if (state !== "running" || health === "none") return state;
  return health === "starting" ? "running, not healthy yet" : `running, ${health}`;
}

export function backupText(policy: AppPlan["backup"], nameOf: (node: string) => string): string {
  if (policy === null) return "Off";
  const { everyHours, keep, keeper, target } = policy;
  const [count, unit] = everyHours % 24 === 0 ? [everyHours / 24, "day"] : [everyHours, "hour"];
  const interval = count === 1 ? unit : `${count} ${unit}s`;
  const place = target === null ? nameOf(keeper) : `a backup target of ${nameOf(keeper)}`;
  return `Every ${interval} to ${place}, keeping the last ${keep}`;
}

export const keptReasons: Readonly<Record<AppNode["keptData"][number]["reason"], string>> = {
  update: "saved before an update",
  rollback: "left by a failed update",
  undo: "replaced by an undo",
  move: "left by a move",
  restore: "replaced by a restore",
  relocation: "left when the app went to another node",
  delete: "left by deleting the app",
};
