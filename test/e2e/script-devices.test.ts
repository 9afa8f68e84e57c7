// Libraries from PyPI drive the test kernel's chips, in the sandbox of the installed package. The tests share one machine, in order.
// Features: devices, jobs, pins
import type { Device } from "@pi-controller/devices/contract";
import type { MeshView } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { claimMesh, type MeshAccess } from "../../scripts/mesh-setup.ts";
import { ownArchitecture } from "../../scripts/package/architecture.ts";
import { makePackages } from "../../scripts/package.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { BME280, i2cChipBytes, SENSOR_BUS } from "../kernel/support/mock-sensors.ts";
import { examplesInSection } from "../support/examples.ts";
import { kernelImage } from "../support/kernel-build.ts";
import { type Command, commandOver, PORT } from "../support/machines/installed-peer.ts";
import { installedSystem } from "../support/machines/installed-system.ts";
import { OLDEST_RELEASE } from "../support/machines/system.ts";
import { Cleanup } from "../support/peer-process.ts";
import { VirtualMachine } from "../support/virtual-machine/virtual-machine.ts";
import { librariesLayer, writeChipsLayer } from "../support/virtual-machine/wired-system.ts";
import { waitFor } from "../support/wait.ts";

const BUS = `/dev/i2c-${SENSOR_BUS}`;
const CHIPS = "/sys/kernel/debug/sensor-mock";
const PINS = "/sys/devices/platform/gpio-sim.0/gpiochip0";
/** Every request takes time from the guest's only processor. */
const SLOWLY = { interval: 1_000, timeout: 90_000 };

const READ_BME280 = `
import time, bme280, smbus2
bus = smbus2.SMBus(${SENSOR_BUS})
calibration = bme280.load_calibration_params(bus, 0x76)
while True:
    print(bme280.sample(bus, 0x76, calibration).temperature)
    time.sleep(1)
`;
/** The kernel has no device tree, from which the library would learn that this is a Pi 4. */
const DRIVE_PIN = `
import os, sys
os.environ.update(RPI_LGPIO_REVISION="c03111", RPI_LGPIO_CHIP="0")
import RPi.GPIO as GPIO
GPIO.setmode(GPIO.BCM)
GPIO.setup(23, GPIO.OUT)
for line in sys.stdin:
    GPIO.output(23, int(line))
`;
/** The kernel has no device tree, so these two libraries are told the board too. */
const GPIOZERO_BUTTON = `
import signal, gpiozero, gpiozero.pins.local
gpiozero.pins.local.get_pi_revision = lambda: 0xc03111
button = gpiozero.Button(24, pull_up=False)
button.when_pressed = lambda: print(1)
print(0)
signal.pause()
`;
const BLINKA_LAMP = `
import os, sys
os.environ.update(BLINKA_FORCECHIP="BCM2XXX", BLINKA_FORCEBOARD="RASPBERRY_PI_4B")
import board, digitalio
lamp = digitalio.DigitalInOut(board.D25)
lamp.switch_to_output()
for line in sys.stdin:
    lamp.value = int(line) == 1
`;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

let machine: VirtualMachine;
let access: MeshAccess;
let command: Command;
let node: string;

function write(path: string, content: string | readonly number[]): Promise<string> {
  const bytes = typeof content === "string" ? Buffer.from(content) : Buffer.from(content);
  return machine.run(`echo ${bytes.toString("base64")} | base64 -d | dd of=${path} conv=notrunc status=none`);
}

async function addScript(name: string, script: string, settings: object): Promise<void> {
  await write(`/opt/scripts/${name}.py`, script);
  const connection = { source: "command", command: `/opt/scripts/bin/python /opt/scripts/${name}.py` };
  await command("POST", "devices", { name, node, ...connection, timeoutSeconds: 60, ...settings });
}

function stateOf(name: string) {
  return expect.poll(async () => (await command<Device>("GET", `devices/${name}`)).state, SLOWLY);
}

function reserve(resource: string, kind: string): Promise<unknown> {
  return command("POST", "pins", { node, resource, mode: { kind } });
}

describe.skipIf(skipWithout(capabilities.wiredMachines))("a script in the sandbox", () => {
  beforeAll(async () => {
    const [packageFile = ""] = await makePackages([ownArchitecture()]);
    const system = await installedSystem(cleanup, packageFile, ["python3-venv", "udev"], OLDEST_RELEASE);
    const chips = cleanup.temporaryDirectory();
    writeChipsLayer(chips);
    const layers = [chips, librariesLayer(), system].join(":");
    machine = new VirtualMachine(cleanup, "pi-a", layers, { kernel: kernelImage });
    await machine.powerOn(["mem=1G"]);
    const code = await waitFor("a set-up code", () => machine.run("cat /var/lib/pi-controller/setup-code"));
    access = await claimMesh(machine.ask, { code, meshName: "rack" });
    command = commandOver(machine.ask, access);
    ({ node } = await command<MeshView>("GET", "mesh"));
    await machine.run("python3 -m venv --without-pip --system-site-packages /opt/scripts");
    await write(`${CHIPS}/i2c-76`, i2cChipBytes("bytes", BME280));
    await write(`${CHIPS}/i2c-3c`, i2cChipBytes("bytes"));
  });

  it("fails without its bus, and says which device file to add", async () => {
    await addScript("air", READ_BME280, { kind: "sensor", unit: "°C", stream: true });
    await stateOf("air").toMatchObject({
      status: "failed",
      problem: expect.stringMatching(new RegExp(`FileNotFoundError.*Add ${BUS} to its device files`)),
    });
  });

  it("reads a BME280 with a library from PyPI, once it has the bus", async () => {
    await command("PATCH", "devices/air", { deviceFiles: [BUS] });
    await stateOf("air").toMatchObject({ status: "ok", values: { value: expect.closeTo(25.08, 1) } });
  });

  it("holds the whole bus, unless it names its addresses", async () => {
    await expect(reserve(`i2c-${SENSOR_BUS}:0x48`, "i2c")).rejects.toThrow("script of the device air");
    await command("PATCH", "devices/air", { busDevices: [`i2c-${SENSOR_BUS}:0x76`] });
    await waitFor("another address is free", () =>
      reserve(`i2c-${SENSOR_BUS}:0x48`, "i2c").catch(() => false),
    );
  });

  it("has no root, and can neither open nor create a device that was not named", async () => {
    const script = `
import os, stat
def works(action):
    try:
        action()
        return 1
    except OSError:
        return 0
opens = lambda path: works(lambda: os.open(path, os.O_RDWR))
print(f"named={opens('/dev/i2c-1')} root={int(os.geteuid() == 0)}")
print(f"others={sum(map(opens, ['${BUS}', '/dev/gpiochip0', '/dev/ubda', '/dev/kmsg']))}")
print(f"created={works(lambda: os.mknod('bus', stat.S_IFCHR | 0o600, os.makedev(89, ${SENSOR_BUS})))}")
`;
    const channels = { named: {}, root: {}, others: {}, created: {} };
    await addScript("probe", script, { kind: "sensor", channels, deviceFiles: ["/dev/i2c-1"] });
    await stateOf("probe").toMatchObject({ values: { named: 1, root: 0, others: 0, created: 0 } });
  });

  it("draws another device's reading with the recipe's script, on the same bus", async () => {
    const [script = "", home = ""] = examplesInSection("docs/recipes/rack-display.md", "Set it up").map(
      ({ text }) => text.replaceAll(/(?<=port=|i2c-)1/g, String(SENSOR_BUS)),
    );
    await write("/opt/scripts/display.py", script);
    await write("/root/display.yaml", home.replace("pi-b {pi-b.temperature}", String.raw`\n\n\n{air}`));
    const login = `PICTL_URL=http://127.0.0.1:${PORT} PICTL_TOKEN=${access.apiToken}`;
    await machine.run(`${login} pictl apply -f /root/display.yaml --yes`);
    // The chip's memory wraps, so it has the end of a frame. Commands fill its first bytes.
    const litBytes = async () =>
      Number(await machine.run(`head -c 257 ${CHIPS}/i2c-3c | tail -c 224 | tr -d '\\0' | wc -c`));
    await command("POST", "devices/display/state", { value: "on" });
    await expect.poll(litBytes, SLOWLY).toBeGreaterThan(10);
    await command("POST", "devices/display/state", { value: "off" });
    await expect.poll(litBytes, SLOWLY).toBe(0);
  });

  it("gets the edges of a pin through gpiozero", async () => {
    const wiring = { gpios: [24] };
    await addScript("door", GPIOZERO_BUTTON, { kind: "contact", stream: true, ...wiring });
    await stateOf("door").toMatchObject({ status: "ok", values: { closed: 0 } });
    await machine.run(`echo pull-up > ${PINS}/sim_gpio24/pull`);
    await stateOf("door").toMatchObject({ values: { closed: 1 } });
    await command("DELETE", "devices/door");
  });

  it("drives a pin through Adafruit's Blinka", async () => {
    const wiring = { deviceFiles: ["/dev/gpiochip0"], gpios: [25] };
    await addScript("led", BLINKA_LAMP, { kind: "switch", stream: true, ...wiring });
    await command("POST", "devices/led/state", { value: "on" });
    await expect.poll(() => machine.run(`cat ${PINS}/sim_gpio25/value`), SLOWLY).toBe("1");
    await command("DELETE", "devices/led");
  });

  it("keeps a pin that it has claimed through lgpio across a restart of the peer, until its device is deleted", async () => {
    const level = () => machine.run(`cat ${PINS}/sim_gpio23/value`);
    await addScript("lamp", DRIVE_PIN, {
      kind: "switch",
      stream: true,
      deviceFiles: ["/dev/gpiochip0"],
      gpios: [23],
    });
    await command("POST", "devices/lamp/state", { value: "on" });
    await expect.poll(level, SLOWLY).toBe("1");
    await machine.run("systemctl restart pi-controller");
    await stateOf("lamp").toMatchObject({ status: "ok", values: { on: 1 } });
    expect(await level()).toBe("1");
    await expect(reserve("i2c-1:0x50", "i2c")).rejects.toThrow("script of the device probe");
    await expect(reserve("GPIO23", "input")).rejects.toThrow("script of the device lamp");
    await command("DELETE", "devices/lamp");
    await waitFor("the pin is free", () => reserve("GPIO23", "input").catch(() => false));
    expect(await machine.run("pgrep -fc '[l]amp.py' || true")).toBe("0");
  });
});
