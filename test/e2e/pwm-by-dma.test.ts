// The package's units for PWM by DMA, with the bundled program and pigpio's addon on simulated registers.
// Features: pins
import { once } from "node:events";
import { cpSync, existsSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { uptimeMs } from "@pi-controller/hardware/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { buildRootProgram } from "../../scripts/build-helper.ts";
import { copyAddons } from "../../scripts/bundle-addons.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import type { Machine } from "../support/machines/machine.ts";
import { MachineLan } from "../support/machines/machine-lan.ts";
import { Cleanup } from "../support/peer-process.ts";
import { simulatedAddon } from "../support/pigpiod-build.ts";
import { waitFor } from "../support/wait.ts";

const DIRECTORY = "/run/pi-controller-pwm";
const SERVICE = "pi-controller-pwm@.service";
const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf([capabilities.machines, capabilities.pigpiod].some(skipWithout))(
  "PWM by DMA under systemd",
  () => {
    let machine: Machine;

    beforeAll(async () => {
      const program = cleanup.temporaryDirectory();
      await buildRootProgram("dma-program", program);
      copyAddons(program, repositoryRoot);
      cpSync(simulatedAddon, join(program, "node_modules/pigpio/build/Release/pigpio.node"));
      machine = await (await MachineLan.start(cleanup)).boot("pi-a");
      await machine.copy(program, "/usr/lib/pi-controller");
      await machine.copy(process.execPath, "/usr/lib/pi-controller/node");
      for (const unit of ["pi-controller-pwm.socket", SERVICE]) {
        const path = `usr/lib/systemd/system/${unit}`;
        await machine.copy(join(repositoryRoot, "packaging/files", path), `/${path}`);
      }
      await machine.run(["mkdir", `/etc/systemd/system/${SERVICE}.d`]);
      writeFileSync(
        machine.path(`/etc/systemd/system/${SERVICE}.d/board.conf`),
        "[Service]\nWorkingDirectory=/run\nEnvironment=PIGPIO_BOARD=board\n",
      );
      await machine.run(["touch", "/run/board"]);
      await machine.run(["useradd", "--system", "pi-controller"]);
      await machine.run(["systemctl", "start", "pi-controller-pwm.socket"]);
    });

    const programId = () => readFileSync(machine.path("/run/pigpio.pid"), "utf8").trim();
    const isPulsing = () => readlinkSync(machine.path(`${DIRECTORY}/5`)) !== "/dev/null";
    const unitsEnd = () =>
      waitFor("no unit is left", async () => {
        return (
          (
            await machine.run(["systemctl", "list-units", "--all", "--no-legend", "pi-controller-pwm@*"])
          ).trim() === ""
        );
      });

    /** Repeats its command, as a peer renews its lease. */
    async function startServo(): Promise<Socket> {
      const socket = connect(machine.path(`${DIRECTORY}/socket`));
      expect(String(await once(socket, "data"))).toBe("\n");
      socket.on("error", () => {});
      const renewal = setInterval(() => socket.write(`${Math.floor(uptimeMs())} 5 0 50 300\n`), 250);
      onTestFinished(() => {
        clearInterval(renewal);
        socket.destroy();
      });
      await waitFor("GPIO5 pulses", isPulsing);
      return socket;
    }

    it("lets only the peer's user connect", async () => {
      expect((await machine.run(["stat", "--format=%U %a", `${DIRECTORY}/socket`])).trim()).toBe(
        "pi-controller 600",
      );
    });

    it("lets only root take the lock, which could keep DMA from being stopped", async () => {
      expect((await machine.run(["stat", "--format=%U %a", `${DIRECTORY}/lock`])).trim()).toBe("root 600");
    });

    it("keeps one process for as long as a connection renews its lease, and none afterwards", async () => {
      const socket = await startServo();
      const id = programId();
      // Longer than systemd's watchdog waits.
      await waitFor("40 commands are answered", () => socket.bytesRead > 40);
      expect(programId()).toBe(id);
      socket.destroy();
      await unitsEnd();
      expect([isPulsing(), existsSync(machine.path("/run/pigpio.pid"))]).toEqual([false, false]);
    });

    it.each([
      ["killed", "KILL"],
      ["hung", "STOP"],
    ])("stops the DMA of a %s process without a peer's help", async (_, signal) => {
      await startServo();
      await machine.run(["sh", "-c", `kill -${signal} ${programId()}`]);
      await unitsEnd();
      expect(isPulsing()).toBe(false);
    });
  },
);
