import { withFormulaInputs } from "@pi-controller/device-model";
import { MeshError } from "@pi-controller/schema";
import type { EditComponents } from "./components.ts";

/**
 * Rules lack a device while its id changes, or while it waits for its new node.
 *
 * @throws MeshError FAILED_PRECONDITION if a block would end for that time
 */
export function checkBlocks({ catalog, rules }: EditComponents, name: string): void {
  const infoOf = (device: string) => catalog.find(device)?.info;
  const rule = rules?.blocks().find(({ needs }) => withFormulaInputs(needs, infoOf).includes(name));
  if (rule === undefined) return;
  const message = `The rule ${rule.name} would stop blocking in the meantime. Remove its whileUnknown: allow first`;
  throw new MeshError("FAILED_PRECONDITION", message, { manual: "guides/protections" });
}
