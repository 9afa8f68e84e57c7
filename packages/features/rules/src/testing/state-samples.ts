import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { appliedFormat } from "../change.ts";
import type { manifest } from "../manifest.ts";
import { rulesFormat, type StoredRule } from "../node/rule-file.ts";
import { type Body, specNamed } from "./sample-rules.ts";

export function storedRule(name: string, body: Body): StoredRule {
  const spec = specNamed(name, body);
  const signed = { text: JSON.stringify(spec), signature: "signed", jobGrants: {} };
  return { spec, author: "ada", updatedAt: new Date(0).toISOString(), revision: "1", ...signed };
}

export const stateSamples: StateSamples<typeof manifest> = {
  rules: stateSample(rulesFormat, [
    storedRule("warm", { thermostat: { sensor: "air", output: "heater", target: 20 } }),
    {
      ...storedRule("too-hot", { while: { device: "air", above: 40 }, block: ["heater"] }),
      isBlocking: true,
    },
  ]),
  appliedChanges: stateSample(appliedFormat, [
    { version: 1, digest: "first", result: null },
    { version: 2, digest: "second", result: "rule" },
  ]),
};
