import { existsSync } from "node:fs";
import { join } from "node:path";
import { buildCache } from "./build-cache.ts";

export const CONDA_PACKAGES = ["python=3.14.8", "uv=0.12.21"] as const;
export const homeAssistantRequirements = join(import.meta.dirname, "../home-assistant/requirements.txt");

/** Where `npm run home-assistant` puts Python with Home Assistant. */
export const homeAssistantPrefix = join(
  buildCache("home-assistant", CONDA_PACKAGES.join(), [homeAssistantRequirements]),
  "python",
);

/** Returns how to get Home Assistant, or undefined if it is there. */
export function homeAssistantMissing(): string | undefined {
  return existsSync(homeAssistantPrefix)
    ? undefined
    : "needs Home Assistant: run `npm run home-assistant` once";
}
