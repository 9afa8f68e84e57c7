import { existsSync } from "node:fs";
import type { Feature } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { backgroundService } from "@pi-controller/runtime";
import { rulesBackupPart } from "./backup-part.ts";
import type { RulesContext, RulesPorts } from "./ports.ts";
import { ruleProcedures } from "./procedures.ts";

/**
 * Rules and thermostats. A node without rules loads none of the code that runs them.
 *
 * @param options.path the file with this node's rules
 */
export function rulesFeature(
  context: RulesContext,
  ports: RulesPorts,
  { path }: { readonly path: string },
): Feature {
  const components = { ...context, ...ports };
  const local = new LazyService("rules", async () => {
    const [{ LocalRules }, { RuleFile }] = await Promise.all([
      import("./node/local-rules.ts"),
      import("./node/rule-file.ts"),
    ]);
    return new LocalRules(components, new RuleFile(path, context.logger));
  });
  const stored = backgroundService("stored rules", async () => {
    if (!existsSync(path)) return;
    // Rules that cannot be read must not keep the peer from starting.
    await local
      .load()
      .catch((error: unknown) => context.logger.error({ error }, "Could not start the rules"));
  });
  const registry = async () => new (await import("./registry.ts")).Registry(components);
  return {
    procedures: ruleProcedures(registry, () => local.load()),
    services: [local, stored],
    backupParts: [rulesBackupPart(context)],
  };
}
