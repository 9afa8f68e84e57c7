import type { DeviceUse, MeshAlarms } from "@pi-controller/device-model";
import type { Feature, FeatureContext } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { backgroundService } from "@pi-controller/runtime";
import { rulesBackupPart } from "./backup-part.ts";
import { usesOf } from "./contract/index.ts";
import type { manifest } from "./manifest.ts";
import { meshAlarms } from "./mesh-alarms.ts";
import { LostRules } from "./node/lost-rules.ts";
import type { RuleFile } from "./node/rule-file.ts";
import type { RuleSignaturesContext, RulesContext, RulesPorts } from "./ports.ts";
import { ruleProblems } from "./problems/source.ts";
import { ruleProcedures } from "./procedures.ts";
import { publishedRules, rulesCollection } from "./published.ts";
import type { Registry } from "./registry.ts";

export interface RulesFeature extends Feature {
  /** Resolves once this node's stored rules run, or have failed to load. */
  readonly started: Promise<void>;
  readonly alarms: MeshAlarms;
  /** How the enabled rules of all nodes depend on devices. */
  uses(): DeviceUse[];
}

/** Rules and thermostats. A node without rules loads none of the code that runs them. */
export function rulesFeature(
  context: RulesContext &
    Pick<RuleSignaturesContext, "signatures"> &
    Pick<FeatureContext<typeof manifest>, "state">,
  ports: RulesPorts,
): RulesFeature {
  const components = { ...context, ...ports };
  const started = Promise.withResolvers<void>();
  const loaded = Promise.withResolvers<void>();
  let stopping: { readonly comesBack: boolean } | undefined;
  let newerCopy: NewerCopy | undefined;
  let file: RuleFile | undefined;
  let isLoading = true;
  const lostRules = new LostRules(components);
  const onRunning = (): void => {
    lostRules.suspend();
    started.resolve();
  };
  const local = new LazyService("rules", async () => {
    const { LocalRules, rulesFormat } = await import("./node/local-rules.ts");
    file = context.state.open("rules", rulesFormat);
    return new LocalRules(
      { ...components, newerCopy: () => newerCopy, lostRules, onRunning, stopping: () => stopping },
      file,
    );
  });
  const loadStored = async (): Promise<void> => {
    await local
      .load()
      .catch((error: unknown) => context.logger.error({ error }, "Could not start the rules"));
  };
  const stored = backgroundService("stored rules", async (subscriptions) => {
    if (context.state.exists("rules")) await loadStored();
    if (file !== undefined) subscriptions.add(file.onReadable(loadStored));
    // Devices go on without rules that cannot be read. Those that such a rule could block then trip.
    if (local.loaded === undefined) {
      if (lostRules.all().length === 0) started.resolve();
      else void ports.devices.handOver.settled().then(onRunning);
    }
    isLoading = false;
    loaded.resolve();
  });
  let loadedRegistry: Registry | undefined;
  const registry = async (): Promise<Registry> => {
    const module = await import("./registry.ts");
    loadedRegistry ??= new module.Registry(components);
    return loadedRegistry;
  };
  return {
    started: started.promise,
    alarms: meshAlarms(context, (name) => local.loaded?.find(name)?.status === "suspended"),
    uses: () =>
      usesOf(
        publishedRules(context).map(({ spec }) => spec),
        ports.rights,
      ),
    procedures: ruleProcedures(registry, () => local.load()),
    services: [local, stored],
    problems: ruleProblems({
      ...components,
      lostRules,
      local: () => local.loaded,
      isLoading: () => isLoading,
    }),
    beforeStop(stop) {
      stopping = stop;
    },
    backupParts: [rulesBackupPart(components)],
    oldCardPart: {
      name: "rules",
      collections: [rulesCollection],
      async applyNewerCopy(copy) {
        newerCopy = copy;
        await loaded.promise;
        if (context.state.exists("rules")) await (await local.load()).applyNewerCopy(copy);
      },
    },
  };
}
