// Procedures that nodes call on each other, on a user's behalf. Each reloads systemd, which takes many seconds on a slow Pi.

import { procedure } from "@pi-controller/procedures";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import { firewallResultSchema } from "./contract/index.ts";
import { firewallSettingsSchema } from "./contract/rules.ts";

const update = { verb: "update", resource: "firewall" } as const;
const at = ({ id }: { readonly id: string }) => id;
const output = firewallResultSchema.shape.state;

export const tryHere = procedure({
  name: "own-firewall.try",
  summary: "Start a firewall trial on this node",
  input: z.strictObject({
    id: nodeIdSchema,
    settings: firewallSettingsSchema,
    withinMs: z.number(),
  }),
  output,
  right: update,
  at,
  isPart: true,
  isUntimed: true,
});

export const keepHere = procedure({
  name: "own-firewall.keep",
  summary: "Confirm this node's firewall trial",
  input: z.strictObject({ id: nodeIdSchema }),
  output,
  right: update,
  at,
  isPart: true,
  isUntimed: true,
});

export const removeHere = procedure({
  name: "own-firewall.remove",
  summary: "Turn this node's firewall off",
  input: z.strictObject({ id: nodeIdSchema }),
  output,
  right: { verb: "delete", resource: "firewall" },
  at,
  isPart: true,
  isUntimed: true,
});
