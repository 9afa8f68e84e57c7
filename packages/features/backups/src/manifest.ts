import { adminOnly, defineManifest, eventText, meshEvent } from "@pi-controller/schema";
import * as z from "zod";

const { good, info, bad } = eventText;

export const manifest = defineManifest({
  name: "backups",
  resources: { backups: adminOnly },
  events: {
    "backup.made": meshEvent({ backup: z.string() }, () => info("backed up the mesh")),
    /** A trial restore into a throwaway peer succeeded. */
    "backup.proved": meshEvent({ backup: z.string() }, () =>
      good("verified the backup with a trial restore"),
    ),
    "backup.failed": meshEvent({ backup: z.string(), problem: z.string() }, ({ problem }) =>
      bad(`failed the backup’s trial restore: ${problem}`),
    ),
    /** Emitted for the first of several failures in a row, like the next one. */
    "backup.creation.failed": meshEvent({ problem: z.string() }, ({ problem }) =>
      bad(`could not make the scheduled backup: ${problem}`),
    ),
    "backup.copy.failed": meshEvent({ target: z.string(), problem: z.string() }, ({ problem }) =>
      bad(`could not copy backups to a target: ${problem}`),
    ),
  },
});
