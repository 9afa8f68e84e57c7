import { type CommandEntry, command, plainText } from "@pi-controller/cli-kit";
import { MeshError } from "@pi-controller/schema";
import { moveApp, planAppMove } from "../contract/index.ts";
import { SLOW_CALL } from "./operation.ts";

export const moveCommands: readonly CommandEntry[] = [
  command(planAppMove, {
    ...SLOW_CALL,
    rows: ({ remarks }) => remarks.map((text) => ({ text })),
    columns: [{ title: "Plan", of: ({ text }) => text }],
    emptyText: "The app cannot be moved.",
    problems: ({ refusals }) => refusals,
  }),
  command(moveApp, {
    async preview(client, input) {
      const { refusals, remarks } = await client.call(planAppMove, input, SLOW_CALL);
      if (refusals.length > 0) throw new MeshError("FAILED_PRECONDITION", refusals.join("\n"));
      return remarks.map((remark) => `${plainText(remark)}\n`).join("");
    },
  }),
];
