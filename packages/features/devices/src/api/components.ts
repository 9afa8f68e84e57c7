import type { DeviceCatalog } from "../catalog.ts";
import type { DeviceChanges } from "../changes/device-changes.ts";
import type { ChangeEditor } from "../changes/editor.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { Lookup } from "./lookup.ts";

export interface EditComponents
  extends DevicesContext,
    Pick<
      DevicesPorts,
      | "commands"
      | "deviceNames"
      | "endGrants"
      | "renameIn"
      | "reservationsOf"
      | "rules"
      | "ruleUses"
      | "sensors"
    > {
  readonly catalog: DeviceCatalog;
  readonly changeEditor: ChangeEditor;
  readonly changes: DeviceChanges;
  readonly lookup: Lookup;
}
