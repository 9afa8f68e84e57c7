import type { DeviceCatalog } from "../catalog.ts";
import type { ChangesLoader } from "../changes/loader.ts";
import type { DevicesContext, DevicesPorts } from "../ports.ts";
import type { Lookup } from "./lookup.ts";

export interface EditComponents
  extends DevicesContext,
    Pick<
      DevicesPorts,
      "commands" | "deviceNames" | "endGrants" | "renameIn" | "rules" | "ruleUses" | "sensors"
    > {
  readonly catalog: DeviceCatalog;
  readonly changes: Pick<ChangesLoader, "load" | "loaded">;
  readonly lookup: Lookup;
}
