import { isDeepStrictEqual } from "node:util";
import type { BackupPart } from "@pi-controller/feature/backup";
import { fieldError } from "@pi-controller/schema";
import { enableUpdates } from "../contract/updates.ts";
import { type ChosenSource, chosenSourceSchema, describeSource, type UpdateSetting } from "./setting.ts";

const NAME = "checks";

/** Saves the setting. There is no `restore`, because it needs the signature of a user who is logged in. */
export function updatesBackupPart(setting: Pick<UpdateSetting, "enabled">): BackupPart<ChosenSource> {
  return {
    name: "updates",
    description: "Checks for new releases",
    schema: chosenSourceSchema,
    save: () => setting.enabled?.source,
    compare(saved, { calls, context, password }) {
      if (isDeepStrictEqual(saved, setting.enabled?.source)) return { names: [NAME], differences: [] };
      const input = () => {
        if (password === undefined)
          throw fieldError(
            "Cannot restore checks for updates: password",
            "password",
            "enter your own password",
          );
        return { address: saved.address ?? undefined, releaseKey: saved.releaseKey ?? undefined, password };
      };
      const apply = () => calls.call(enableUpdates, input(), context);
      const difference = { name: NAME, change: describeSource(saved), validate: () => void input(), apply };
      return { names: [NAME], differences: [difference] };
    },
  };
}
