import type { KnownNodes } from "@pi-controller/feature";
import type { Problem } from "@pi-controller/feature/problems";

export interface ClockState {
  /** Whether this node has waited too long for the time since it booted. */
  readonly isOverdue: boolean;
  /** Negative if the machine's clock is ahead of the mesh's time, and 0 if it is close enough. */
  readonly behindByMs: number;
}

/** The problems of this node's time. The event `security.clock.unconfirmed` sends the alert. */
export function clockProblems(
  nodes: Pick<KnownNodes, "nameOf" | "self">,
  { behindByMs, isOverdue }: ClockState,
): Problem[] {
  const { self } = nodes;
  const common = { severity: "warning", right: { verb: "get", resource: "nodes", name: self } } as const;
  const problems: Problem[] = [];
  if (isOverdue) {
    problems.push({
      ...common,
      key: "clock",
      // Without the node's name, so that a power cut gives one entry for the whole house.
      title: "The time is not confirmed",
      text: "No time server has answered for more than ten minutes after a boot, so nothing runs on a schedule.",
      remedy:
        "Check the time server, or confirm the time under Mesh settings, or with: pictl mesh clock confirm now",
      page: "mesh",
      manual: "concepts/clocks#after-a-boot",
    });
  }
  if (behindByMs !== 0) {
    problems.push({
      ...common,
      key: "wrong clock",
      title: `The clock of ${nodes.nameOf(self)} is ${behindByMs > 0 ? "behind" : "ahead"}`,
      text: "Pi-Controller uses the mesh's time instead, but other programs on that machine do not.",
      remedy: "Set up a time server there: sudo timedatectl set-ntp true",
      page: `nodes/${self}`,
      manual: "concepts/clocks#setting-it",
      causes: ["clock"],
    });
  }
  return problems;
}
