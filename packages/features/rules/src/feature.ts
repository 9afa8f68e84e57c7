import type { DeviceUse, MeshAlarms } from "@pi-controller/device-model";
import type { Feature, FeatureContext, SignedRecordSource } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { reportsCollection } from "@pi-controller/feature/node-status";
import type { NewerCopy } from "@pi-controller/feature/old-card";
import { type ResourceContext, withResources } from "@pi-controller/feature/resources";
import { type CallContext, within } from "@pi-controller/procedures";
import { backgroundService, type Unsubscribe } from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import { rulesBackupPart } from "./backup-part.ts";
import { blocksOf, devicesOf, neededInputsOf, outputsOf, usesOf } from "./contract/index.ts";
import type { DeviceChange } from "./follow-devices.ts";
import type { manifest } from "./manifest.ts";
import { meshAlarms } from "./mesh-alarms.ts";
import { signedWithdrawals } from "./migrations/withdrawals.ts";
import type { LocalRules } from "./node/local-rules.ts";
import { LostRules } from "./node/lost-rules.ts";
import type { RuleFile } from "./node/rule-file.ts";
import type { RuleSignaturesContext, RulesPorts } from "./ports.ts";
import type { Mandate, PowerRequest } from "./power-mandate.ts";
import { ruleProblems } from "./problems/source.ts";
import { ruleProcedures } from "./procedures.ts";
import { type PlacedRule, publishedRules, REPORTS, rulesCollection } from "./published.ts";
import type { Registry } from "./registry.ts";
import { RuleChanges } from "./rule-changes.ts";
import type { SignedRules } from "./signed-rules.ts";
import type { TemplateRules } from "./template-instances.ts";

export interface RulesFeature extends Feature {
  /** Resolves once this node has looked for changes, and its stored rules run or have failed to load. */
  started(): Promise<void>;
  readonly alarms: MeshAlarms;
  /** How the enabled rules of all nodes depend on devices. */
  uses(): DeviceUse[];
  /**
   * The enabled blocks with their pending changes. One `needs` the devices without which it stops blocking.
   *
   * @param removedNode adds the blocks that were waiting for this node
   */
  blocks(
    removedNode?: NodeId,
  ): { readonly name: string; readonly targets: string[]; readonly needs: string[] }[];
  /** For each copy of a rule, with its pending change: the devices that it names, and the outputs that it needs on its node. */
  references(): { readonly node: NodeId; readonly devices: string[]; readonly outputs: readonly string[] }[];
  /** See `followDevices`. */
  follow(change: DeviceChange, call: CallContext): Promise<string[]>;
  /** Resolves once this node has tried the changes of rules that it has now. Never rejects. */
  catchUp(): Promise<void>;
  /** See `verifyMandate`. */
  mandate(request: PowerRequest): Promise<Mandate>;
  forTemplates(): Promise<TemplateRules>;
  /** Calls back when one of this node's rules has changed. */
  observeOwn(listener: () => void): Unsubscribe;
}

type Context = ResourceContext & RuleSignaturesContext & Pick<FeatureContext<typeof manifest>, "state">;

/** Outputs wait for the rules, so a disk or a peer that hangs must not keep those from starting. */
const APPLY_WITHIN_MS = 10_000;

/** Rules and thermostats. A node without rules loads none of the code that runs them. */
export function rulesFeature(context: Context, ports: RulesPorts): RulesFeature {
  const components = { ...context, ...ports };
  const started = Promise.withResolvers<{ readonly wereOutputsKept: boolean }>();
  const loaded = Promise.withResolvers<void>();
  let stopping: { readonly comesBack: boolean } | undefined;
  let newerCopy: NewerCopy | undefined;
  let file: RuleFile | undefined;
  let isLoading = true;
  const lostRules = new LostRules(components);
  const onRunning = (wereOutputsKept = false): void => {
    lostRules.suspend();
    started.resolve({ wereOutputsKept });
  };
  const changes: RuleChanges = new RuleChanges({
    ...components,
    local: () => local.load(),
    saveAgain: async (request, call) => (await registry()).editor.saveAgain(request, call),
  });
  let catchingUp: Promise<void> | undefined;
  const caughtUp = () => (catchingUp ??= catchUpAtStart(components, changes));
  const local: LazyService<LocalRules> = new LazyService("rules", async () => {
    const { LocalRules, repairRules, rulesFormat } = await import("./node/local-rules.ts");
    file = context.state.open("rules", rulesFormat);
    await repairRules(components, file);
    return new LocalRules(
      {
        ...components,
        catchUp: caughtUp,
        newerCopy: () => newerCopy,
        lostRules,
        onRunning,
        stopping: () => stopping,
      },
      file,
    );
  });
  const loadStored = async (): Promise<void> => {
    await local
      .load()
      .catch((error: unknown) => context.logger.error({ error }, "Could not start the rules"));
  };
  const stored = backgroundService("stored rules", async (subscriptions) => {
    if (hasStoredRules(context)) await loadStored();
    if (file !== undefined) subscriptions.add(file.onReadable(loadStored));
    // Devices go on without rules that cannot be read. Those that such a rule could block then trip.
    if (local.loaded === undefined) {
      if (lostRules.all().length === 0) started.resolve({ wereOutputsKept: false });
      else void ports.devices.handOver.settled().then(() => onRunning());
    }
    isLoading = false;
    loaded.resolve();
  });
  let loadedRegistry: Registry | undefined;
  const registry = async (): Promise<Registry> => {
    const module = await import("./registry.ts");
    loadedRegistry ??= new module.Registry({ ...components, changes });
    return loadedRegistry;
  };
  const withdrawals = signedWithdrawals(context);
  return withResources([changes.store], {
    ...partsOfChanges(changes, components),
    ...partsForTemplates({ ...components, local: () => local.load() }),
    started: () => started.promise.then(({ wereOutputsKept }) => (wereOutputsKept ? undefined : caughtUp())),
    catchUp: () => changes.onNodes.catchUp(),
    alarms: meshAlarms({
      ...context,
      rules: () => changes.afterStops(),
      observeChanges: (listener) => changes.store.observe(() => listener()),
      isSuspended: (name) => local.loaded?.find(name)?.status === "suspended",
    }),
    procedures: [...ruleProcedures(registry, () => local.load()), ...changes.onNodes.procedures],
    services: [local, changes, stored, withdrawals],
    signedRecords: [...signedRuleSources({ ...components, changes, registry }), withdrawals],
    problems: ruleProblems({
      ...components,
      lostRules,
      local: () => local.loaded,
      isLoading: () => isLoading,
      changes,
    }),
    beforeStop(stop) {
      stopping = stop;
    },
    backupParts: [rulesBackupPart(components, changes)],
    oldCardPart: {
      name: "rules",
      collections: [rulesCollection, reportsCollection(REPORTS)],
      async applyNewerCopy(copy) {
        newerCopy = copy;
        await loaded.promise;
        if (context.state.exists("rules")) await (await local.load()).applyNewerCopy(copy);
      },
    },
  });
}

/** Nothing is left of a file that was damaged throughout, but its rules can be repaired. */
function hasStoredRules({ state }: Context): boolean {
  return state.exists("rules") || state.damageKeys("rules").length > 0;
}

function partsOfChanges(
  changes: RuleChanges,
  components: Context & RulesPorts,
): Pick<RulesFeature, "blocks" | "follow" | "isInUse" | "mandate" | "references" | "uses"> {
  return {
    blocks(removedNode) {
      const stranded = removedNode === undefined ? [] : changes.strandedOn(removedNode);
      return blocksAmong([...changes.intended(), ...stranded.flatMap(({ intended }) => intended)]);
    },
    uses: () =>
      usesOf(
        changes.afterStops().map(({ spec }) => spec),
        components.rights,
      ),
    async follow(change, call) {
      if (changes.intended().length === 0 && change.removedNode === undefined) return [];
      const { followDevices } = await import("./follow-devices.ts");
      return followDevices({ ...components, changes }, change, call);
    },
    async mandate(request) {
      const { verifyMandate } = await import("./power-mandate.ts");
      return verifyMandate(components, request, changes.stateOf(request.rule).change);
    },
    isInUse: () => changes.intended().length > 0,
    references: () => changes.intended().map(referencesOf),
  };
}

function signedRuleSources(components: ConstructorParameters<typeof SignedRules>[0]): SignedRecordSource[] {
  const load = async (): Promise<SignedRules | undefined> =>
    publishedRules(components).length === 0
      ? undefined
      : new (await import("./signed-rules.ts")).SignedRules(components);
  return [
    { kind: "rule", list: async () => (await load())?.rules() ?? [] },
    { kind: "rule-job", list: async () => (await load())?.grants() ?? [] },
  ];
}

function partsForTemplates(
  components: Context & RulesPorts & { readonly local: () => Promise<LocalRules> },
): Pick<RulesFeature, "forTemplates" | "observeOwn"> {
  return {
    forTemplates: async () => new (await import("./template-instances.ts")).TemplateRules(components),
    observeOwn: (listener) => components.documents.own.collection(rulesCollection).observe(() => listener()),
  };
}

function referencesOf({ node, spec }: PlacedRule): ReturnType<RulesFeature["references"]>[number] {
  const share = spec.placement?.shares.find((each) => each.node === node);
  return { node, devices: devicesOf(spec), outputs: spec.enabled ? (share?.outputs ?? outputsOf(spec)) : [] };
}

function blocksAmong(rules: readonly PlacedRule[]): ReturnType<RulesFeature["blocks"]> {
  return rules
    .filter(({ spec }) => spec.enabled && spec.block !== undefined)
    .map(({ spec }) => ({
      name: spec.name,
      targets: blocksOf(spec).map(({ device }) => device),
      needs: spec.whileUnknown === "allow" ? neededInputsOf(spec) : [],
    }));
}

/** See `LocalRulesComponents.catchUp`. */
async function catchUpAtStart(components: Context & RulesPorts, changes: RuleChanges): Promise<void> {
  const { caughtUp, clock, devices, logger, prepareTemplates, stopsChecked } = components;
  // A node whose pins have failed can switch nothing on, and so has nothing to wait for.
  await Promise.race([caughtUp, stopsChecked?.().catch(() => {}) ?? caughtUp]);
  // Devices start first, and so can ask before the changes have started.
  await changes.started;
  // Plugs do not share the pins' wait.
  if (await devices.handOver.canThermostatsWait()) await caughtUp;
  const applied = changes.onNodes.catchUp().then(prepareTemplates);
  await within(clock, APPLY_WITHIN_MS, "Applying the changes of rules", applied, "DEADLINE_EXCEEDED").catch(
    (error: unknown) => logger.warn({ error }, "Starting the rules without their latest changes"),
  );
}
