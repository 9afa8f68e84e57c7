import type { Feature, FeatureContext } from "@pi-controller/feature";
import type { BackupPart } from "@pi-controller/feature/backup";
import { LazyService } from "@pi-controller/feature/lazy-service";
import { afterLoading } from "@pi-controller/feature/state";
import { oneOf, stepAction } from "@pi-controller/operations";
import { type CallContext, endDryRun, implement, withDryRun } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import * as z from "zod";
import { peerPackages } from "../contract/index.ts";
import {
  checkFromNode,
  checkUpdates,
  disableUpdates,
  enableUpdates,
  getUpdates,
  planUpdate,
  startUpdate,
  type UpdateStatus,
} from "../contract/updates.ts";
import type { manifest } from "../manifest.ts";
import { settingBackupPart } from "../setting-backup-part.ts";
import type { UpdatesPorts } from "./components.ts";
import { type ChosenSource, chosenSourceSchema, describeSource, inputOf, UpdateSetting } from "./setting.ts";
import type { Updates } from "./updates.ts";

/** Checks for new releases, and upgrades the mesh to one. While checks are off, only their setting is loaded. */
export function updatesFeature(context: FeatureContext<typeof manifest>, ports: UpdatesPorts): Feature {
  const components = { ...context, ...ports };
  const updates: LazyService<Updates> = new LazyService("updates", async () => {
    const loaded = await import("./updates.ts");
    return new loaded.Updates({ ...components, setting, web: await ports.openWeb() }, await ports.origin());
  });
  const followSetting = () => {
    if (setting.enabled === undefined && updates.loaded === undefined) return;
    updates
      .load()
      .then((loaded) => loaded.followSetting())
      .catch((error: unknown) => context.logger.warn({ error }, "Could not apply the setting for updates"));
  };
  const setting: UpdateSetting = new UpdateSetting(components, followSetting);
  const status = async ({ tell }: CallContext): Promise<UpdateStatus> => {
    tell?.({ revision: setting.revision });
    return setting.enabled === undefined
      ? statusWhileOff((await ports.origin())?.address)
      : (await updates.load()).status();
  };
  return {
    procedures: [
      implement(getUpdates, (_, call) => status(call)),
      withDryRun(
        implement(enableUpdates, async ({ address = null, password, releaseKey = null }, call) => {
          await (await updates.load()).validate({ address, releaseKey });
          setting.requireRevision(call);
          await context.confirm(password, call);
          endDryRun(call);
          await setting.set({ address, releaseKey }, call);
          return status(call);
        }),
      ),
      withDryRun(
        implement(disableUpdates, (_, call) => {
          setting.requireRevision(call);
          endDryRun(call);
          return setting.set(null, call);
        }),
      ),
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
    problems: {
      onRequest: async () =>
        setting.file.isUnreadable || setting.enabled === undefined ? [] : (await updates.load()).problems(),
    },
    signedRecords: [setting.records],
    conflicts: () => setting.records.conflicts(),
    backupParts: [backupPart(setting)],
    services: [
      updates,
      afterLoading([setting.file], setting.records),
      afterLoading([setting.file], backgroundService("checks for updates", followSetting)),
    ],
  };
}

function backupPart(setting: UpdateSetting): BackupPart<ChosenSource> {
  return settingBackupPart({
    name: "updates",
    description: "Checks for new releases",
    objectName: "checks",
    schema: chosenSourceSchema,
    save: () => setting.enabled?.source,
    describe: describeSource,
    apply: ({ password, ...source }, { calls, context }) =>
      calls.call(enableUpdates, { ...inputOf(source), password }, context),
  });
}

function statusWhileOff(address: string | undefined): UpdateStatus {
  const unknown = { keyFingerprint: null, release: null, checkedAt: null, checkedBy: null };
  return { enabled: false, address: address ?? null, ...unknown, problem: null, warning: null };
}
