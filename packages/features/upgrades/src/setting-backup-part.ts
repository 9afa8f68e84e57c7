import { isDeepStrictEqual } from "node:util";
import type { BackupPart, PartRestoreRequest } from "@pi-controller/feature/backup";
import { fieldError } from "@pi-controller/schema";

export interface SignedSetting<Saved>
  extends Pick<BackupPart<Saved>, "name" | "description" | "schema" | "save"> {
  /** The name under which users choose the setting when they restore the part. */
  readonly objectName: string;
  readonly describe: (saved: Saved) => string;
  /** The fields in which a difference counts. Default: all. */
  readonly comparable?: (saved: Saved) => unknown;
  /** Sets it through the gateway, as the user who restores it. */
  readonly apply: (saved: Saved & { password: string }, request: PartRestoreRequest) => Promise<unknown>;
}

/** A backup part for one signed setting. It has no `restore`, because signing needs a user who is logged in. */
export function settingBackupPart<Saved extends object>({
  apply,
  comparable = (saved) => saved,
  describe,
  objectName: name,
  ...part
}: SignedSetting<Saved>): BackupPart<Saved> {
  return {
    ...part,
    needsPassword: true,
    summarize: describe,
    async compare(saved, request) {
      const current = await part.save();
      if (current !== undefined && isDeepStrictEqual(comparable(saved), comparable(current)))
        return { names: [name], differences: [] };
      const withPassword = () => {
        const { password } = request;
        if (password === undefined)
          throw fieldError(
            `Cannot restore ${part.name}: password`,
            "password",
            "enter your own password. With pictl, add --password",
          );
        return { ...saved, password };
      };
      const difference = {
        name,
        change: describe(saved),
        validate: () => void withPassword(),
        apply: () => apply(withPassword(), request),
      };
      return { names: [name], differences: [difference] };
    },
  };
}
