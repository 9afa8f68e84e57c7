import type { Feature, FeatureContext } from "@pi-controller/feature";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { ResourceStore, withResources } from "@pi-controller/feature/resources";
import { oneOf, stepAction } from "@pi-controller/operations";
import { implement } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import * as z from "zod";
import { peerPackages } from "../contract/index.ts";
import {
  type ChosenSource,
  checkFromNode,
  checkUpdates,
  planUpdate,
  startUpdate,
  type UpdateStatus,
  updateSetting,
} from "../contract/updates.ts";
import type { manifest } from "../manifest.ts";
import { formerUpdateSetting } from "../migrations/index.ts";
import type { UpdateSetting, UpdatesPorts } from "./components.ts";
import type { Updates } from "./updates.ts";

/** Checks for new releases, and upgrades the mesh to one. While checks are off, only their setting is loaded. */
export function updatesFeature(context: FeatureContext<typeof manifest>, ports: UpdatesPorts): Feature {
  const components = { ...context, ...ports };
  const updates: LazyService<Updates> = new LazyService("updates", async () => {
    const loaded = await import("./updates.ts");
    return new loaded.Updates({ ...components, setting, web: await ports.openWeb() }, await ports.origin());
  });
  const followSetting = () => {
    if (setting.find() === undefined && updates.loaded === undefined) return;
    updates
      .load()
      .then((loaded) => loaded.followSetting())
      .catch((error: unknown) => context.logger.warn({ error }, "Could not apply the setting for updates"));
  };
  const setting: UpdateSetting = new ResourceStore(context, updateSetting, {
    async check(source) {
      await (await updates.load()).validate(source);
      return source;
    },
    // The previous key may have been stolen.
    isCautious: (source, before) =>
      before !== undefined && (source === undefined || source.releaseKey !== before.releaseKey),
    showSetting: async () =>
      setting.find() ? (await updates.load()).status() : statusWhileOff((await ports.origin())?.address),
    describe: describeSource,
    recordKind: "update-setting",
    backup: { description: "Checks for new releases", labelOf: () => "checks" },
    formerly: formerUpdateSetting,
  });
  const watch = backgroundService("checks for updates", (subscriptions) => {
    subscriptions.add(setting.observe(followSetting));
    followSetting();
  });
  return withResources([setting], {
    procedures: [
      implement(checkUpdates, async (_, call) => (await updates.load()).check(call)),
      implement(checkFromNode, async (input) => (await updates.load()).checkHere(input.setting)),
      implement(planUpdate, async (wanted, call) => (await updates.load()).preview(wanted, call)),
      implement(startUpdate, async ({ password, ...wanted }, call) => {
        await context.confirm(password, call);
        return (await updates.load()).install(wanted, call);
      }),
    ],
    actions: [
      stepAction({
        name: "upgrades.download",
        isCoveredBy: oneOf({ verb: "create", resource: "upgrades" }),
        input: z.object({ url: z.string(), record: peerPackages.spec, edit: z.unknown().optional() }),
        run: async (input, step) => (await updates.load()).download(input, step),
      }),
    ],
    problems: { onRequest: async () => (setting.find() ? (await updates.load()).problems() : []) },
    services: [updates, watch],
  });
}

function describeSource({ address, releaseKey }: ChosenSource): string {
  const key = releaseKey === undefined ? "" : ", with a key that a user chose";
  return `Daily checks for new releases at ${address ?? "the address of the installed release"}${key}`;
}

function statusWhileOff(address: string | undefined): UpdateStatus {
  const unknown = { keyFingerprint: null, release: null, checkedAt: null, checkedBy: null };
  return { enabled: false, address: address ?? null, ...unknown, problem: null, warning: null };
}
