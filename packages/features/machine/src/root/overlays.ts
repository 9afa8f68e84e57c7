// Finds the overlays that config.txt loads. Source: Raspberry Pi documentation, "Device Trees, overlays, and parameters".
import type { BootOverlay } from "@pi-controller/hardware/schemas";
import type { RootAccess } from "@pi-controller/hosts";
import type { InterfaceName } from "../contract/interface-types.ts";
import { type BootConfig, linesOf, readConfig } from "./config-file.ts";
import { applicableLines, type Line, matchesFilter } from "./config-txt.ts";
import { wiringOf } from "./overlay-pins.ts";

type Reading = Pick<RootAccess, "read">;
type Overlay = BootOverlay & { readonly on?: InterfaceName | undefined };

/** The firmware ignores the rest of a line. */
const MAX_LINE_LENGTH = 98;

/** Empty on a machine without a config.txt. */
export async function readOverlays(access: Reading): Promise<readonly Overlay[]> {
  const config = await readConfig(access);
  return config === undefined ? [] : overlaysIn(access, config);
}

export async function overlaysIn(access: Reading, config: BootConfig): Promise<readonly Overlay[]> {
  // A file in UTF-16 is read as it was meant.
  const clean = (text = "") => text.replaceAll(/[\0\ufffd]/g, "");
  const read = async (path: string) => clean(await access.read(path));
  const lines = await linesOf({ read }, { ...config, text: clean(config.text) });
  const found: { name: string; line: Line & { isCertain: boolean }; parameters: string[] }[] = [];
  for (const line of applicableLines(lines, config.model)) {
    const [, kind, value = ""] =
      /^(?:dt|device_tree_)(overlay|param)\s*=(.*)/.exec(line.text.slice(0, MAX_LINE_LENGTH)) ?? [];
    const words = value.split(/[,:]/).map((word) => word.trim());
    if (kind === "overlay") found.push({ name: words[0] ?? "", line, parameters: words.slice(1) });
    // An overlay's parameters can follow it, up to the next `dtoverlay`, which may be empty.
    else if (kind === "param" && (line.isCertain || found.at(-1)?.line.isCertain === false))
      found.at(-1)?.parameters.push(...words);
  }
  return found
    .filter(({ name }) => name !== "")
    .map(({ line, name, parameters }) => {
      const values = parameters.map((each) => each.split("=").map((word) => word.trim()));
      const wiring = wiringOf(
        name,
        new Map(values.map(([key = "", value = "on"]) => [key, value])),
        matchesFilter(config.model, "pi5"),
      );
      const isKnown = line.isCertain || wiring?.pins.length === 0;
      return { name, source: `"${line.text}" in ${line.place}`, ...(isKnown && wiring) };
    });
}
