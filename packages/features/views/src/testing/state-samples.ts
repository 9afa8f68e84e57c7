import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";
import { type NamedRecord, ownCopyFormat } from "../records.ts";

function recordOf(name: string, fields: object | null): NamedRecord {
  return { name, version: 1, content: fields && JSON.stringify({ name, ...fields }), signature: "signed" };
}

export const stateSamples: StateSamples<typeof manifest> = {
  views: stateSample(ownCopyFormat, [recordOf("hall", { items: ["lamp"] }), recordOf("shed", null)]),
  tablets: stateSample(ownCopyFormat, [
    recordOf("kitchen", { view: "hall", keyHash: "a".repeat(64) }),
    recordOf("porch", null),
  ]),
};
