import type { ReadonlyDocument } from "@pi-controller/document";
import type { Formerly } from "@pi-controller/feature/resources";
import { formerSetting } from "@pi-controller/feature/resources/migrations";
import { timestampSchema } from "@pi-controller/schema";
import * as z from "zod";
import { updateWindowSchema } from "../contract/debian.ts";

export const formerWindow: Formerly = {
  sources: formerSetting("debian-update-window", {
    signedAs: "window for Debian's updates",
    schema: () => updateWindowSchema.extend({ setAt: timestampSchema }),
    read: ({ setAt, ...content }) => ({ content, changedAt: setAt }),
  }),
  endedWithAuthor: true,
  backup: (saved) => ({ resources: [{ followsZone: false, ...(saved as object) }] }),
};

const followers = { name: "zone-followers", schema: z.looseObject({}) };

/** Whether an old window follows the mesh's zone is in a record beside it. */
export function withFormerZone<Window extends { timeZone: string; followsZone?: boolean | undefined }>(
  window: Window,
  mesh: ReadonlyDocument,
): Window {
  if (window.followsZone !== undefined) return window;
  const followed = mesh.collection(followers).get("update-window/mesh")?.["timeZone"];
  return { ...window, followsZone: followed === window.timeZone };
}
