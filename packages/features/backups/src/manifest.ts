import { adminOnly, defineManifest, eventText, meshEvent } from "@pi-controller/schema";
import * as z from "zod";

const { good, info, bad } = eventText;

export const manifest = defineManifest({
  name: "backups",
  resources: { backups: adminOnly },
  events: {
    "backup.made": meshEvent({ backup: z.string() }, () => info("backed the mesh up")),
    /** A trial restore into a throwaway peer succeeded. */
    "backup.proved": meshEvent({ backup: z.string() }, () =>
      good("restored the backup for a trial: all was there"),
    ),
    "backup.failed": meshEvent({ backup: z.string(), problem: z.string() }, ({ problem }) =>
      bad(`could not restore the backup for a trial: ${problem}`),
    ),
  },
});
