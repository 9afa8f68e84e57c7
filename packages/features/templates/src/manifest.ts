import { defineManifest, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "templates",
  resources: { "node-templates": writableByOperators },
  stateFiles: {
    /** What each template has made on this node. */
    instances: {
      name: "template-instances.json",
      backup: { omitted: "derived" },
      whenFull: "spill",
      ifLost: "this node's devices and rules from templates are set back to what the templates say",
    },
  },
});
