import { type StateSamples, secretsSample } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";

export const stateSamples: StateSamples<typeof manifest> = { secrets: secretsSample };
