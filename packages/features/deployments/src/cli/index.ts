import type { FeatureCli } from "@pi-controller/cli-kit";
import { callCommands } from "./call-commands.ts";
import { registryCli } from "./registry-commands.ts";

export const cli: FeatureCli = {
  nouns: { "backup-policies": "apps backup-policy", deployments: "apps", packages: "apps packages" },
  hidden: ["apps list-deployments"],
  isForClusterApps: true,
  ...registryCli,
  customCommands: { ...registryCli.customCommands, ...callCommands },
};
