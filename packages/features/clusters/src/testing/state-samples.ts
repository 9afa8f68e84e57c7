import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";
import { type TemplateRecord, templatesFormat } from "../records.ts";

const record: TemplateRecord = {
  name: "mirror",
  version: 1,
  description: "Pulls images from the NAS",
  revisions: ["a".repeat(64)],
  secretDigest: "b".repeat(64),
  updatedAt: new Date(0).toISOString(),
  updatedBy: "ada",
  signature: "signed",
};

export const stateSamples: StateSamples<typeof manifest> = {
  templates: stateSample(templatesFormat, [
    { record, secret: [{ salt: "c2FsdA==", packed: "cGFja2Vk" }] },
    { record: { ...record, name: "deleted", revisions: [], secretDigest: null } },
  ]),
};
