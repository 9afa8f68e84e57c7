import { type GpioQuota, type GpioQuotaView, gpioQuotaSchema } from "@pi-controller/pins/contract";
import { parseInput } from "@pi-controller/schema";
import { numberIn } from "../../forms/filled-in.ts";

/** The limits of a quota, in display order. */
export const quotaFields = [
  ["pins", "Pins", ""],
  ["pwm", "PWM", ""],
  ["i2cDevices", "I2C devices", ""],
  ["spiDevices", "SPI devices", ""],
  ["powerMilliwatts", "Power", " mW"],
] as const;
type QuotaField = (typeof quotaFields)[number][0];

interface QuotaUse {
  readonly text: string;
  /** From 0 to 1, or higher after a network partition. Null if there is no limit. */
  readonly ratio: number | null;
}

/** Such as `3 of 5`, `120 of 500 mW` or `7, no limit`. */
export function quotaUse(view: GpioQuotaView, field: QuotaField, unit: string): QuotaUse {
  const used = view.used[field];
  const limit = view[field];
  if (limit === undefined) return { text: `${used}${unit}, no limit`, ratio: null };
  return { text: `${used} of ${limit}${unit}`, ratio: limit === 0 ? 1 : used / limit };
}

/** The form values of a quota. An empty string means no limit. */
type QuotaDraft = { readonly [Field in QuotaField | "namespace"]: string };

export const emptyQuota: QuotaDraft = {
  namespace: "",
  pins: "",
  pwm: "",
  i2cDevices: "",
  spiDevices: "",
  powerMilliwatts: "",
};

export function quotaDraft(quota: GpioQuota): QuotaDraft {
  const limits = Object.fromEntries(quotaFields.map(([field]) => [field, String(quota[field] ?? "")]));
  return { ...emptyQuota, ...limits, namespace: quota.namespace };
}

/** @throws MeshError INVALID_ARGUMENT that names each invalid field */
export function quotaOf(draft: QuotaDraft): GpioQuota {
  const limits = quotaFields.flatMap(([field]) => {
    const text = draft[field].trim();
    return text === "" ? [] : [[field, numberIn(text)] as const];
  });
  const body = { namespace: draft.namespace.trim(), ...Object.fromEntries(limits) };
  return parseInput(gpioQuotaSchema, body, "quota");
}
