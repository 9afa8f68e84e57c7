import { type StateSamples, stateSample } from "@pi-controller/feature/testing";
import { settings } from "../bridge.fixture.ts";
import type { manifest } from "../manifest.ts";
import { connectionFormat } from "../messages.ts";

export const stateSamples: StateSamples<typeof manifest> = {
  connection: stateSample(connectionFormat, [
    {
      record: { version: 1, settings, secretDigest: "a".repeat(64), signature: "signed" },
      secret: { salt: "c2FsdA==", password: "hunter2" },
    },
    { record: { version: 2, settings: null, secretDigest: null, signature: "signed" } },
  ]),
};
