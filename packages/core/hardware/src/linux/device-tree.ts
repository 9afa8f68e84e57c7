import type { FileTree } from "./file-tree.ts";

/** The live device tree, with overlays applied. It is world-readable. */
const DEVICE_TREE = "sys/firmware/devicetree/base";
/** Nodes of pin controllers are no deeper than `/axi/pcie@1000120000/rp1/gpio@d0000`. */
const MAX_DEPTH = 5;

/**
 * The GPIO pins assigned to a device, from the pin groups in its `pinctrl-0` property.
 *
 * @param node directory of the device's node
 * @returns BCM numbers; undefined if the device tree lists none
 */
export async function pinsOfNode(files: FileTree, node: string): Promise<ReadonlySet<number> | undefined> {
  const groups = await files.bytes(`${node}/pinctrl-0`);
  if (groups === undefined) return undefined;
  const wanted = new Set(words(groups));
  const pins = new Set<number>();
  for (const group of await pinGroups(files, DEVICE_TREE, 0)) {
    const handle = await files.bytes(`${group}/phandle`);
    if (handle === undefined || !wanted.has(words(handle)[0] ?? -1)) continue;
    // `brcm,pins` holds numbers, `pins` names such as `gpio18`.
    const numbers = await files.bytes(`${group}/brcm,pins`);
    const named = (await files.bytes(`${group}/pins`))?.toString("utf8") ?? "";
    for (const pin of numbers === undefined ? [] : words(numbers)) pins.add(pin);
    for (const [, pin] of named.matchAll(/gpio(\d+)/g)) pins.add(Number(pin));
  }
  return pins.size === 0 ? undefined : pins;
}

/** Directories of pin groups: the descendants of all GPIO controllers. */
async function pinGroups(files: FileTree, folder: string, depth: number): Promise<string[]> {
  if (depth > MAX_DEPTH) return [];
  const found: string[] = [];
  for (const entry of await files.list(folder)) {
    const path = `${folder}/${entry}`;
    if (folder.includes("/gpio@")) found.push(path);
    if (/^(soc|axi|rp1|pcie@.*|gpio@.*)$/.test(entry) || folder.includes("/gpio@")) {
      found.push(...(await pinGroups(files, path, depth + 1)));
    }
  }
  return found;
}

/** Device tree cells are 32-bit big-endian. */
function words(bytes: Buffer): number[] {
  return Array.from({ length: Math.floor(bytes.length / 4) }, (_, index) => bytes.readUInt32BE(index * 4));
}

const ALIASES = `${DEVICE_TREE}/aliases`;
/** GPIO28 and above connect to on-board devices, such as Bluetooth on 32 and 33. */
const LAST_HEADER_PIN = 27;

/**
 * The UARTs that the device tree enables and routes to the header. They occupy their pins whether or not a program or
 * console has them open. If a node lists no pins, the firmware has set them, and only the primary UART (alias
 * `serial0`) is on the header. On a Pi 5 that is `uart10`, which has its own connector.
 *
 * Source: Raspberry Pi documentation, "Configure UARTs", "Primary UART"; Linux for Raspberry Pi, aliases in
 * arch/arm/boot/dts/broadcom/bcm27*.dts and arch/arm64/boot/dts/broadcom/bcm2712-rpi.dtsi, and
 * arch/arm/boot/dts/overlays/disable-bt-overlay.dts, uart0-pi5-overlay.dts.
 *
 * @returns names such as `uart-0`
 */
export async function headerUarts(files: FileTree): Promise<string[]> {
  const primary = await files.text(`${ALIASES}/serial0`);
  const found: string[] = [];
  for (const alias of await files.list(ALIASES)) {
    const number = /^uart([0-5])$/.exec(alias)?.[1];
    const path = number === undefined ? undefined : await files.text(`${ALIASES}/${alias}`);
    if (path === undefined || !path.startsWith("/")) continue;
    const node = `${DEVICE_TREE}${path}`;
    const status = await files.text(`${node}/status`);
    if (status !== undefined && status !== "okay" && status !== "ok") continue;
    const pins = await pinsOfNode(files, node);
    const isOnHeader =
      pins === undefined ? path === primary : [...pins].some((pin) => pin <= LAST_HEADER_PIN);
    if (isOnHeader) found.push(`uart-${number}`);
  }
  return found;
}
