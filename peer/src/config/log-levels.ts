import { manifests } from "@pi-controller/catalog/manifests";
import type { SettingDefinition } from "@pi-controller/schema";
import * as z from "zod";
import type { FeatureManifest } from "./feature-manifest.ts";

/** The log components of core. Each feature logs under the name in its manifest. */
const coreComponents = [
  "api",
  "audit",
  "certificates",
  "connector",
  "discovery",
  "documents",
  "enrolment",
  "events",
  "files",
  "hardware",
  "membership",
  "mesh",
  "metrics",
  "network",
  "peer",
  "sessions",
  "systemd",
  "trust",
  "users",
] as const;

export type LogComponent = (typeof coreComponents)[number] | FeatureManifest["name"];

const components: readonly string[] = [
  ...coreComponents,
  ...Object.values(manifests).map(({ name }) => name),
].toSorted();
const levels = ["debug", "info", "warn", "error"];

const ITEM = `([a-z0-9-]+=)?(${levels.join("|")})`;
const EXPECTED = `must be ${levels.join(", ")}, or levels by component such as info,mesh=debug`;

export const logLevelSetting = {
  key: "log-level",
  placeholder: "LEVELS",
  help: `${levels.join(", ")}; or by component, such as info,mesh=debug. Components: ${components.join(", ")}`,
  schema: z
    .string(EXPECTED)
    .regex(new RegExp(`^${ITEM}(,${ITEM})*$`), EXPECTED)
    .refine(hasOnlyKnownComponents, `must only name these components: ${components.join(", ")}`),
  defaultValue: "info",
} as const satisfies SettingDefinition;

/** A level for a mistyped component would silently have no effect. */
function hasOnlyKnownComponents(text: string): boolean {
  return text
    .split(",")
    .filter((item) => item.includes("="))
    .every((item) => components.includes(item.split("=")[0] ?? ""));
}
