import type { Formerly } from "@pi-controller/feature/resources";
import { withUnsignedDeletions } from "@pi-controller/feature/resources/migrations";
import { signedTexts } from "./signed-texts.ts";

const source = signedTexts("deployment-backup-policies", ({ name, policy }) => ({
  name: String(name),
  content: { ...(policy as object), id: name },
}));

export const formerPolicies: Formerly = { sources: withUnsignedDeletions(source, (name) => name) };
