import { type Driver, type DriverComponents, timestamp } from "./driver.ts";
import type { HeldPin } from "./reservations.ts";

/** A contact or a button. The pin's driver debounces it. */
export function binaryInput({ now, record, report }: DriverComponents, pin: HeldPin): Driver {
  const channel = record.channels[0]?.name ?? "";
  let last: boolean | undefined;
  const show = (isActive: boolean) => {
    if (isActive === last) return;
    last = isActive;
    report({ status: "ok", values: { [channel]: Number(isActive) }, at: timestamp(now()) });
  };
  return {
    async start() {
      const isActive = await pin.isActive();
      // An edge that came during the read is newer.
      if (last === undefined) show(isActive);
    },
    stop() {},
    onPinChange({ cause, level }) {
      if (cause === "edge") show(level === "high");
    },
  };
}
