import type { OwnedObject } from "@pi-controller/feature";
import type { DeviceCatalog } from "./catalog.ts";
import { seeing } from "./contract/index.ts";
import { authorsInputsOf } from "./local/edit.ts";
import { updateAtOwner } from "./owner-procedures.ts";
import type { DevicesContext } from "./ports.ts";

interface Components extends Pick<DevicesContext, "calls"> {
  readonly catalog: Pick<DeviceCatalog, "entries">;
}

/** A formula or text reads its inputs with its author's rights, so it stops when they lose those. */
export function formulasOwnedBy({ calls, catalog }: Components, userId: string): OwnedObject[] {
  return catalog
    .entries()
    .filter(({ record }) => record.author === userId)
    .map(({ node, record: { name, settings } }) => ({
      kind: "formula",
      needsUser: "rights",
      description: `${settings.text === undefined ? "Formula of the sensor" : "Text of the output"} ${name}`,
      rights: [{ verb: "update", resource: "devices", name }, ...authorsInputsOf(settings).map(seeing)],
      takeOver: async (call) => {
        await calls.call(updateAtOwner, { name, node, takesOver: true }, call);
      },
    }));
}
