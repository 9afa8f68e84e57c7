import { type Device, isHazardousClass } from "../contract/index.ts";

/** Whether an output stays off after its longest time on, until a person resets it. */
export function tripsAtLimit({
  settings,
  tripsByDefault,
}: Pick<Device, "settings" | "tripsByDefault">): boolean {
  if (settings.maxOnSeconds === undefined) return false;
  if (settings.afterMaxOn !== undefined) return settings.afterMaxOn === "trip";
  return tripsByDefault === true && isHazardousClass(settings.class);
}
