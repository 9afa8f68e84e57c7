import { defineManifest, eventText, localEvent, meshEvent, writableByOperators } from "@pi-controller/schema";
import * as z from "zod";

// Events carry no values, because reading events needs no right to flags.
const change = { name: z.string(), revision: z.int(), by: z.string() };

export const manifest = defineManifest({
  name: "flags",
  resources: { flags: writableByOperators },
  events: {
    "flags.flag.changed": meshEvent(change, ({ name, revision, by }) =>
      eventText.info(`stored ${by}’s revision ${revision} of the flag ${name}`),
    ),
    "flags.flag.deleted": meshEvent(change, ({ name, by }) =>
      eventText.info(`deleted the flag ${name} for ${by}`),
    ),
    "flags.change.overruled": localEvent(change, ({ name, revision, by }) =>
      eventText.warning(
        `discarded ${by}’s revision ${revision} of the flag ${name} in favour of a concurrent change`,
      ),
    ),
  },
});
