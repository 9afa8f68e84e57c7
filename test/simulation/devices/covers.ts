import { type DeviceSettings, describeCover } from "@pi-controller/devices/contract";
import { Home } from "./home.ts";

export const shutter: DeviceSettings = { kind: "cover", openGpio: 5, closeGpio: 6, travelSeconds: 10 };
export const garage: DeviceSettings = { kind: "cover", gpio: 12, contactGpio: 13, travelSeconds: 10 };

export const relays = (home: Home): number[] => [5, 6].filter((gpio) => home.pins().level(gpio) === "high");
export const text = (home: Home, name = "shutter"): ReturnType<typeof describeCover> =>
  describeCover(home.directory().stateOf(name));

export async function closedShutter(settings: Partial<DeviceSettings> = {}): Promise<Home> {
  const home = await Home.start();
  await home.add("shutter", { ...shutter, ...settings });
  await home.set("shutter", "close");
  await home.run(12_000);
  return home;
}

/** A reboot as the page asks for it, which first makes the outputs safe. */
export async function plannedReboot(home: Home): Promise<void> {
  await home.finish(home.mesh.peer(0).parts.pins.pause("It is about to reboot"));
  await home.reboot(() => home.run(60_000), "shutdown");
}

export async function setContact(home: Home, state: "open" | "closed"): Promise<void> {
  home.pins().set(13, state === "closed" ? "low" : "high");
  await home.run(100);
}

export async function garageThatIs(state: "open" | "closed"): Promise<Home> {
  const home = await Home.start();
  await home.add("garage", garage);
  await setContact(home, state);
  return home;
}

/** Counts the pulses that are on now, or begin within this time. */
export async function pulsesIn(home: Home, durationMs: number): Promise<number> {
  let pulses = 0;
  for (let elapsedMs = 0, wasOn = false; elapsedMs <= durationMs; elapsedMs += 250) {
    const isOn = home.pins().level(12) === "high";
    if (isOn && !wasOn) pulses++;
    wasOn = isOn;
    await home.run(250);
  }
  return pulses;
}
