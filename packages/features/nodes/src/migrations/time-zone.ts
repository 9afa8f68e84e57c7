import type { Formerly } from "@pi-controller/feature/resources";
import { formerSetting } from "@pi-controller/feature/resources/migrations";
import * as z from "zod";

export const formerTimeZone: Formerly = {
  sources: formerSetting("time-zone", {
    signedAs: "time zone",
    schema: () => z.object({ timeZone: z.string() }),
  }),
  backup: (timeZone) => ({ resources: [{ timeZone }] }),
};
