import { defineManifest, writableByOperators } from "@pi-controller/schema";

export const manifest = defineManifest({
  name: "templates",
  resources: { "node-templates": writableByOperators },
  stateFiles: {
    templates: {
      name: "node-templates.json",
      backup: { part: "node-templates" },
      // A save that the mesh document refuses must not take effect from memory.
      whenFull: "refuse",
      ifLost: "the node templates are read from the mesh's shared data again",
    },
    /** What each template has made on this node. */
    instances: {
      name: "template-instances.json",
      backup: { omitted: "derived" },
      whenFull: "spill",
      ifLost: "this node's devices and rules from templates are set back to what the templates say",
    },
  },
});
