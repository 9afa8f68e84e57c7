// Releases up to 0.4.0 published and backed up some settings under other names, to hide them from still earlier releases.
import * as z from "zod";
import { type DeviceSettings, deviceSchema } from "../contract/index.ts";

const { settings } = deviceSchema.shape;

export const wrappedSettingsSchema = settings.extend({
  /** The pin of a device that 0.1.0 would have taken for another, such as one on an expander. */
  guardedGpio: settings.shape.gpio,
  /** The pins of a device that can be blocked or can trip. */
  protectedPins: settings.pick({ gpio: true, closeGpio: true }).optional(),
  /** The pin of a servo with `releaseWhenOff`. */
  servoGpio: settings.shape.gpio,
  newerClass: settings.shape.class,
  /** Stands for `source: command` and the command. */
  newerScript: settings.shape.command,
  /** The settings that the user has not given, and that only spell out the class. */
  impliedByClass: z.array(z.string().max(32)).max(8).optional(),
  /** An icon of a later release must not make the device unreadable. */
  icon: settings.shape.icon.catch(undefined),
});

/** Reads the settings in a document or a backup of any release. */
export const sharedSettingsSchema = wrappedSettingsSchema.transform(
  ({
    guardedGpio,
    impliedByClass = [],
    newerClass,
    newerScript,
    protectedPins,
    servoGpio,
    ...plain
  }): DeviceSettings => {
    const gpio = guardedGpio ?? servoGpio;
    if (gpio !== undefined) plain.gpio = gpio;
    if (newerScript !== undefined) Object.assign(plain, { source: "command", command: newerScript });
    if (newerClass !== undefined) plain.class = newerClass;
    if (impliedByClass.includes("activeLow")) delete plain.activeLow;
    if (impliedByClass.includes("pull")) delete plain.pull;
    return { ...plain, ...protectedPins };
  },
);
