import type { Child } from "../runtime/children.ts";
import { contentHash } from "../runtime/names.ts";
import type { DeviceClaim } from "../runtime/spec.ts";

const DRIVER = "pins.pi-controller.io";

/** The template from which each replica gets its own claim on pins and buses. */
export function claimTemplate(workload: string, claims: readonly DeviceClaim[]): Child {
  const requests = claims.map(({ device }) => ({ name: device, exactly: deviceRequest(device) }));
  const config = claims.map(({ config: fields, device }) => ({
    requests: [device],
    opaque: {
      driver: DRIVER,
      parameters: { ...fields, apiVersion: "hardware.pi-controller.io/v1", kind: "PinConfig" },
    },
  }));
  return {
    kind: "ResourceClaimTemplate",
    // A template is immutable, so different claims need a different name.
    name: `${workload}-${contentHash(claims).slice(0, 6)}`,
    body: { spec: { spec: { devices: { requests, config } } } },
  };
}

/** @param device such as `gpio17`, `i2c-1` or `spi-0-1` */
function deviceRequest(device: string): object {
  const isPin = device.startsWith("gpio");
  const [kind, bus, chipSelect] = device.split("-");
  const attributes = isPin
    ? { gpio: Number(device.slice("gpio".length)) }
    : { kind, bus: Number(bus), ...(chipSelect !== undefined && { chipSelect: Number(chipSelect) }) };
  const expression = Object.entries(attributes)
    .map(([name, value]) => `device.attributes["${DRIVER}"].${name} == ${JSON.stringify(value)}`)
    .join(" && ");
  return {
    deviceClassName: `${isPin ? "pin" : "bus"}.pi-controller.io`,
    selectors: [{ cel: { expression } }],
  };
}
