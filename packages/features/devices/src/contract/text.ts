import type { Actor, Channel } from "@pi-controller/device-model";

const BINARY_WORDS: Readonly<Record<string, readonly [string, string]>> = {
  closed: ["open", "closed"],
  pressed: ["released", "pressed"],
};

/** Such as `on`, `closed` or `21.5 °C`. */
export function formatValue({ decimals, name, type, unit }: Channel, value: number): string {
  if (type === "binary") return (BINARY_WORDS[name] ?? ["off", "on"])[value === 0 ? 0 : 1];
  const isAttached = unit === "" || unit === "°" || unit.startsWith("/");
  return `${value.toFixed(decimals)}${isAttached ? "" : " "}${unit}`;
}

/** Such as `ada` or `rule night-light`. */
export function describeActor({ name, type }: Actor): string {
  const causes = {
    user: name ?? "a user",
    rule: `rule ${name ?? ""}`.trim(),
    mqtt: "MQTT",
    timer: "time limit",
    restart: "restart",
    stop: "safety stop",
  };
  return causes[type];
}
