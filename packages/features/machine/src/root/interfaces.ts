import type { RootAccess } from "@pi-controller/hosts";
import { cardKeyPattern, withCardSetting } from "@pi-controller/hosts";
import { MeshError } from "@pi-controller/schema";
import {
  headerInterfaces,
  type InterfaceChange,
  type InterfaceName,
  type InterfaceState,
  interfaceNames,
} from "../contract/interface-types.ts";
import { type BootConfig, editConfig, linesOf, readConfig, requireUtf8 } from "./config-file.ts";
import { effectiveLines, splitBlock, withBlock } from "./config-txt.ts";
import { type InterfaceSetting, interfaceSetting, isEnabledBy } from "./interface-settings.ts";
import { overlaysIn } from "./overlays.ts";
import { findPlace, settingsFile } from "./system-protection.ts";

type Reading = Pick<RootAccess, "read" | "exists" | "run">;

/** Has a folder such as `0_w1-gpio` for each overlay that was loaded at run time. */
const LOADED_OVERLAYS = "/sys/kernel/config/device-tree/overlays";

export async function readInterfaces(access: Reading): Promise<readonly InterfaceState[]> {
  const config = await readConfig(access);
  if (config === undefined) return [];
  const lines = await linesInEffect(access, config, config.text);
  const states: InterfaceState[] = [];
  for (const name of interfaceNames) {
    const setting = interfaceSetting(name, config.model);
    const active = await isActive(access, setting);
    const afterRestart = isEnabledBy(lines, setting) ?? active;
    const forSensors = name === "1-wire" && active && !afterRestart && (await hasOneWireOverlay(access));
    states.push({ name, active, afterRestart, ...(forSensors && { forSensors }) });
  }
  return states;
}

async function hasOneWireOverlay(access: Reading): Promise<boolean> {
  if (!(await access.exists(LOADED_OVERLAYS))) return false;
  return /^\d+_w1-gpio/m.test((await access.run("ls", ["-1", LOADED_OVERLAYS])).stdout);
}

export async function setInterface(access: RootAccess, change: InterfaceChange): Promise<void> {
  const card = await updatedCardFile(access, change);
  await configureInterface(access, change);
  if (card !== undefined) await access.write(card.path, card.text, 0o644);
}

/**
 * Turns an interface on or off in config.txt, after saving a copy of that file. The user's own lines stay as they are.
 *
 * @returns whether the file was changed
 * @throws MeshError FAILED_PRECONDITION without a config.txt in UTF-8, or if one of the user's lines keeps the interface on, or has one of its pins
 */
export function configureInterface(access: RootAccess, change: InterfaceChange): Promise<boolean> {
  return editConfig(access, { backUp: true }, (config) => withInterface(access, config, change));
}

async function withInterface(
  access: Reading,
  config: BootConfig,
  { name, enabled }: InterfaceChange,
): Promise<string> {
  const { model, path, text } = config;
  const setting = interfaceSetting(name, model);
  const current = isEnabledBy(await linesInEffect(access, config, text), setting);
  if ((current ?? (await isActive(access, setting))) === enabled) return text;
  if (enabled) await requireNoOverlay(access, config, name);

  const { userText, block } = splitBlock(text);
  const overlay = (await linesInEffect(access, config, userText)).find((line) => setting.overlay?.test(line));
  if (overlay !== undefined) {
    const { label } = headerInterfaces[name];
    throw refusal(`Your line "${overlay}" in ${path} keeps ${label} on. Remove that line to turn it off`);
  }
  const others = block.filter((line) => !setting.parameter?.test(line) && !setting.overlay?.test(line));
  const line = enabled ? setting.on : setting.off;
  return withBlock(userText, line === undefined ? others : [...others, line], model);
}

/**
 * The card file is applied at every boot, so its line for this interface would undo the change.
 *
 * @returns undefined if it has no such line
 */
async function updatedCardFile(
  access: Reading,
  { name, enabled }: InterfaceChange,
): Promise<{ readonly path: string; readonly text: string } | undefined> {
  const place = await findPlace(access);
  if (place === undefined) return undefined;
  const path = await settingsFile(access, place);
  const text = (await access.read(path)) ?? "";
  const line = new RegExp(`^[^\\w#\\n]*${cardKeyPattern(name)}\\s*:`, "im");
  // In UTF-16, every other byte of a name is zero.
  if (!line.test(text.replaceAll("\0", ""))) return undefined;
  requireUtf8(path, text);
  return { path, text: withCardSetting(text, name, enabled ? "yes" : "no") };
}

/** Includes the settings of the files that `text` names with `include`. */
async function linesInEffect(access: Reading, config: BootConfig, text: string): Promise<readonly string[]> {
  const lines = await linesOf(access, { ...config, text });
  return effectiveLines(lines.map((line) => line.text).join("\n"), config.model);
}

/** One of the two could not work after the restart. */
async function requireNoOverlay(access: Reading, config: BootConfig, name: InterfaceName): Promise<void> {
  const { label, pins: needed } = headerInterfaces[name];
  for (const { on, pins = [], source } of await overlaysIn(access, config)) {
    const gpio = needed.find((pin) => pins.includes(pin));
    if (gpio !== undefined && on !== name)
      throw refusal(`${label} needs GPIO${gpio}, which is used for ${source}. Remove that line first`);
  }
}

async function isActive(access: Reading, { devices }: InterfaceSetting): Promise<boolean> {
  return (await Promise.all(devices.map((path) => access.exists(path)))).includes(true);
}

function refusal(message: string): MeshError {
  return new MeshError("FAILED_PRECONDITION", message);
}
