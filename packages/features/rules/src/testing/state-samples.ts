import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { changesFormat } from "../changes/rule-changes.ts";
import { appliedFormat } from "../changes/verdict.ts";
import type { manifest } from "../manifest.ts";
import { rulesFormat, type StoredRule } from "../node/rule-file.ts";
import type { Change } from "../published.ts";
import { type Body, specNamed } from "./sample-rules.ts";

export function storedRule(name: string, body: Body): StoredRule {
  const spec = specNamed(name, body);
  const signed = { text: JSON.stringify(spec), signature: "signed", jobGrants: {} };
  return { spec, author: "ada", updatedAt: new Date(0).toISOString(), revision: "1", ...signed };
}

function deletionOf(name: string): Change {
  const stamp = { author: "ada", savedAt: new Date(0).toISOString(), signature: "signed" };
  return { name, version: 1, action: "delete", replaces: {}, ...stamp };
}

export const stateSamples: StateSamples<typeof manifest> = {
  rules: stateSample(rulesFormat, [
    storedRule("warm", { thermostat: { sensor: "air", output: "heater", target: 20 } }),
    {
      ...storedRule("too-hot", { while: { device: "air", above: 40 }, block: ["heater"] }),
      isBlocking: true,
    },
  ]),
  changes: stateSample(changesFormat, [deletionOf("warm"), deletionOf("too-hot")]),
  appliedChanges: stateSample(appliedFormat, [
    { version: 1, digest: "first", result: null },
    { version: 2, digest: "second", result: "rule" },
  ]),
};
