import { contracts } from "@pi-controller/catalog/contracts";
import type { HomeFlag } from "./flags.ts";
import type { Problems } from "./problems.ts";
import type { SectionPlan } from "./section-plan.ts";

export function checkFlags({ saves }: SectionPlan<HomeFlag>, problems: Problems): void {
  const { typeOfFlagValue } = contracts.flags;
  for (const save of saves) {
    const type = typeOfFlagValue(save.spec.value);
    for (const [index, { labels, node, value }] of save.spec.overrides.entries()) {
      const field = `overrides[${index}]`;
      if ((labels === undefined) === (node === undefined))
        problems.addField(save, { field, message: "must have either node or labels" });
      if (typeOfFlagValue(value) !== type)
        problems.addField(save, { field: `${field}.value`, message: `must have the flag's type, ${type}` });
    }
  }
}
