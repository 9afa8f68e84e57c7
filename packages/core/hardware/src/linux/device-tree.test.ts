import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Files, writeFiles } from "../testing/pi-fixtures.ts";
import { headerUarts } from "./device-tree.ts";
import { FileTree } from "./file-tree.ts";

const BASE = "sys/firmware/devicetree/base";
const cells = (...values: number[]) => {
  const bytes = Buffer.alloc(values.length * 4);
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value, index * 4);
  return bytes;
};

/** A device tree node with the pin groups that it references. */
function uart(path: string, status: string, groups: readonly number[] = []): Files {
  return {
    [`${BASE}${path}/compatible`]: "arm,pl011\0",
    [`${BASE}${path}/status`]: `${status}\0`,
    ...(groups.length === 0 ? {} : { [`${BASE}${path}/pinctrl-0`]: cells(...groups) }),
  };
}

function group(name: string, handle: number, pins: readonly number[]): Files {
  const folder = `${BASE}/soc/gpio@7e200000/${name}`;
  return { [`${folder}/phandle`]: cells(handle), [`${folder}/brcm,pins`]: cells(...pins) };
}

const aliases = (names: Readonly<Record<string, string>>): Files =>
  Object.fromEntries(Object.entries(names).map(([name, path]) => [`${BASE}/aliases/${name}`, `${path}\0`]));

const UART0 = "/soc/serial@7e201000";
const UART1 = "/soc/serial@7e215040";
const UART3 = "/soc/serial@7e201600";
/** Its UART0 serves Bluetooth on GPIO32 and 33. The firmware sets the pins of the mini UART. */
const pi4: Files = {
  ...aliases({ uart0: UART0, uart1: UART1, uart3: UART3, serial0: UART1, serial1: UART0 }),
  ...uart(UART0, "okay", [1, 2]),
  ...uart(UART1, "disabled", [3]),
  ...uart(UART3, "disabled", [4]),
  ...group("uart0_pins", 1, [32, 33]),
  ...group("bt_pins", 2, []),
  ...group("uart1_pins", 3, []),
  ...group("uart3_pins", 4, [4, 5]),
};

const RP1 = "/axi/pcie@1000120000/rp1";
/** Its primary UART has a connector of its own. */
const pi5: Files = {
  ...aliases({
    uart0: `${RP1}/serial@30000`,
    uart10: "/soc@107c000000/serial@7d001000",
    serial0: "/soc@107c000000/serial@7d001000",
  }),
  ...uart(`${RP1}/serial@30000`, "disabled", [7]),
  ...uart("/soc@107c000000/serial@7d001000", "okay"),
  [`${BASE}${RP1}/gpio@d0000/rp1_uart0_14_15/phandle`]: cells(7),
  [`${BASE}${RP1}/gpio@d0000/rp1_uart0_14_15/pins`]: "gpio14\0gpio15\0",
};

describe("UART detection", () => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "uarts-"));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const find = (...files: readonly Files[]) => {
    writeFiles(root, Object.assign({}, ...files));
    return headerUarts(new FileTree(root));
  };

  it("finds none if only Bluetooth's UART is enabled", async () => {
    expect(await find(pi4)).toEqual([]);
  });

  it("finds the mini UART on a Pi 4 with enable_uart=1", async () => {
    expect(await find(pi4, uart(UART1, "okay"))).toEqual(["uart-1"]);
  });

  it("finds the first UART when Bluetooth is disabled", async () => {
    expect(await find(pi4, group("uart0_pins", 1, []), aliases({ serial0: UART0 }))).toEqual(["uart-0"]);
  });

  it("finds UARTs that an overlay routes to the header", async () => {
    expect(await find(pi4, uart(UART3, "okay"), uart(UART1, "ok"))).toEqual(["uart-1", "uart-3"]);
  });

  it("ignores the UART on the Pi 5's debug connector", async () => {
    expect(await find(pi5)).toEqual([]);
  });

  it("finds the Pi 5's header UART when it is enabled", async () => {
    expect(await find(pi5, uart(`${RP1}/serial@30000`, "okay"))).toEqual(["uart-0"]);
  });

  it("finds none on a machine without a device tree", async () => {
    expect(await find({ "proc/cmdline": "console=ttyS0" })).toEqual([]);
  });
});
