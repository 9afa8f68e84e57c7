import type { Definitions } from "@pi-controller/kube";
import { customResourceDefinition } from "@pi-controller/kube/custom-resources";
import { GROUP, VERSION } from "./names.ts";
import { classRuntimeSpecSchema } from "./spec.ts";
import { classRuntimeStatusSchema } from "./status.ts";

export const classRuntimeDefinition = customResourceDefinition(
  {
    kind: "ClassRuntime",
    plural: "classruntimes",
    shortNames: ["crt"],
    description: "The functions and the object store of one deployment in this cluster",
    spec: classRuntimeSpecSchema,
    // The API server fills in the default, so the first state costs no request.
    status: classRuntimeStatusSchema.meta({ default: { state: "Pending" } }),
    columns: [
      { name: "State", type: "string", jsonPath: ".status.state" },
      { name: "Ready", type: "string", jsonPath: ".status.ready" },
      { name: "Revision", type: "integer", jsonPath: ".spec.revision" },
      { name: "Reason", type: "string", jsonPath: ".status.reason" },
      { name: "Age", type: "date", jsonPath: ".metadata.creationTimestamp" },
      { name: "Message", type: "string", jsonPath: ".status.message", priority: 1 },
    ],
  },
  { group: GROUP, version: VERSION },
);

export const definitions: Definitions = { group: GROUP, objects: [classRuntimeDefinition] };
