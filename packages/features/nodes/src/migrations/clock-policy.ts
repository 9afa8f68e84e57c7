import type { Formerly } from "@pi-controller/feature/resources";
import { formerSetting } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";

export const formerClockPolicy: Formerly = {
  sources: formerSetting("clock-policy", {
    signedAs: "clock policy",
    schema: () => z.object({ afterBoot: z.string() }),
  }),
  backup: (afterBoot) => ({ resources: [{ afterBoot }] }),
};
