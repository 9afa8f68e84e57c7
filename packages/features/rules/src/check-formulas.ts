import { channelOf } from "@pi-controller/device-model";
import { type FieldProblem, MeshError, problemText } from "@pi-controller/schema";
import type { Devices } from "./check-condition.ts";
import { devicesOf, formulasOf, isNumberDevice, type RuleSpec } from "./contract/index.ts";

/**
 * Apart from `checkRule`, because it loads the parser only for a rule that needs it.
 *
 * @throws MeshError INVALID_ARGUMENT naming each wrong field
 */
export async function checkFormulas(devices: Pick<Devices, "get">, spec: RuleSpec): Promise<void> {
  const formulas = formulasOf(spec).filter((each) => !isNumberDevice(each));
  if (formulas.length === 0) return;
  const { formulaProblem, textProblem } = await import("@pi-controller/device-model/formula");
  const deviceOf = (name: string) => devices.get(name);
  const fields = formulas.flatMap(({ as, field, formula, quantity, role }) => {
    const unit = channelOf(deviceOf(quantity?.device ?? ""), quantity?.channel, "trigger")?.unit;
    const message =
      role === "text"
        ? textProblem(`{${formula}}`, deviceOf)
        : formulaProblem(formula, deviceOf, { as, unit });
    return message === undefined ? [] : { field, message };
  });
  if (fields.length > 0) throw invalidRule(devices, spec, fields);
}

export function invalidRule(
  devices: Pick<Devices, "get">,
  spec: RuleSpec,
  fields: readonly FieldProblem[],
): MeshError {
  const hasUnknown = devicesOf(spec).some((name) => devices.get(name) === undefined);
  return new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, {
    fields,
    ...(hasUnknown && { reason: "UNKNOWN_NAME" }),
  });
}
