import { defineManifest, eventText, meshEvent, writableByOperators } from "@pi-controller/schema";
import * as z from "zod";

export const manifest = defineManifest({
  name: "rules",
  resources: { rules: writableByOperators },
  events: {
    "rules.rule.failed": meshEvent({ name: z.string(), reason: z.string() }, ({ name, reason }) =>
      eventText.bad(`cannot run rule ${name}: ${reason}`),
    ),
    "rules.rule.suspended": meshEvent({ name: z.string(), reason: z.string() }, ({ name, reason }) =>
      eventText.bad(`suspended rule ${name}: ${reason}`),
    ),
  },
  stateFiles: {
    /** The rules that this node runs. */
    rules: {
      name: "rules.json",
      kind: "json",
      ifLost: "this node's rules do not run until they are saved again",
    },
  },
});
