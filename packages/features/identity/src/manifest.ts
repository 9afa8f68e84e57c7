import { defineManifest, eventText, localEvent } from "@pi-controller/schema";
import * as z from "zod";

export const manifest = defineManifest({
  name: "identity",
  events: {
    "security.identity.duplicated": localEvent({ hostNames: z.array(z.string()) }, () =>
      eventText.warning(
        "runs on two machines: its outputs are in their safe state until an admin chooses which one to keep",
      ),
    ),
  },
  stateFiles: {
    /** Exists while another machine has this node's identity. */
    contest: {
      name: "identity-contest",
      backup: { omitted: "identity" },
      ifLost: "detection of other machines with this identity starts over",
      whenFull: "refuse",
    },
  },
});
