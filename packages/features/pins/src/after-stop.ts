import type { NodeId } from "@pi-controller/schema";
import type { NodeGpio } from "./contract/index.ts";

export const PROGRAMS_HEADING = "Whoever holds or has asked for these pins may drive them at once:";

export interface NodePrograms {
  readonly id: NodeId;
  readonly name: string;
  /** Such as "GPIO17 on pi-a: job blink (ada)". */
  readonly lines: readonly string[];
}

/** The nodes on which programs wait for an emergency stop to end, including those that cannot be asked. Never rejects. */
export async function programsAfterStop(
  nodes: readonly Omit<NodePrograms, "lines">[],
  showPins: (node: NodeId) => Promise<Pick<NodeGpio, "status" | "stoppedPrograms">>,
): Promise<NodePrograms[]> {
  const answers = await Promise.all(
    nodes.map(async ({ id, name }) => {
      const pins = await showPins(id).catch(() => undefined);
      if (pins === undefined || pins.status === "unknown")
        return { id, name, lines: [`Any on ${name}, which could not be asked`] };
      const lines = (pins.stoppedPrograms ?? []).map(({ resource, who }) => `${resource} on ${name}: ${who}`);
      return { id, name, lines };
    }),
  );
  return answers.filter(({ lines }) => lines.length > 0);
}
