import { type DeviceInfo, sensorSourceSchema } from "@pi-controller/device-model";
import * as z from "zod";

const gpioSchema = sensorSourceSchema.shape.gpio.unwrap();
const travelSchema = z.number().min(1).max(600);

export const coverSettingsSchema = z
  .strictObject({
    openGpio: gpioSchema.describe("The GPIO of the relay that opens a shutter"),
    closeGpio: gpioSchema.describe("The GPIO of the relay that closes a shutter"),
    travelSeconds: travelSchema.describe("How long a cover takes to open fully"),
    closeTravelSeconds: travelSchema.describe("How long a cover takes to close, if that differs"),
    contactGpio: gpioSchema.describe("The GPIO of the contact that reports a door as closed"),
    contactActiveLow: z.boolean().describe("A low level at a door's contact means closed"),
    invertPosition: z.boolean().describe("A cover on MQTT counts its position from 0 (open) to 100 (closed)"),
  })
  .partial();

/** The settings that name a pin: of the header, or of the device's expander. */
export const pinSettings = ["gpio", "openGpio", "closeGpio", "contactGpio"] as const;

type CoverSettings = z.infer<typeof coverSettingsSchema> & {
  readonly class?: string | undefined;
  readonly mqtt?: Partial<Record<"positionTopic" | "topic", string | undefined>> | undefined;
};

/** Whether a cover has a relay for each direction. Otherwise it is a door with a pulse and a contact. On MQTT, its class decides. */
export function isShutter({ class: deviceClass = "", closeGpio, mqtt, openGpio }: CoverSettings): boolean {
  if (mqtt !== undefined) return !["garage", "gate", "door"].includes(deviceClass);
  return (openGpio ?? closeGpio) !== undefined;
}

export function coverAbilities(settings: CoverSettings): NonNullable<DeviceInfo["cover"]> {
  const { positionTopic, topic } = settings.mqtt ?? {};
  return {
    canPosition: isShutter(settings) && (topic === undefined || positionTopic !== undefined),
    canStop: isShutter(settings),
  };
}
