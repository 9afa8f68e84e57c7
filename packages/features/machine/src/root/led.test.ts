import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type RootAccess, succeeded } from "@pi-controller/hosts";
import { describeOnSimulatedMachines } from "@pi-controller/hosts/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { contractSuite } from "./contract-suite.ts";
import { machineActions } from "./index.ts";
import { BLINK_SCRIPT, blinkLed } from "./led.ts";

describeOnSimulatedMachines(contractSuite, [machineActions]);

describe("the script that blinks", () => {
  /** Runs it on a folder with an LED's files. */
  function start(files: Readonly<Record<string, string>>, seconds: number) {
    const led = mkdtempSync(join(tmpdir(), "pi-controller-led-"));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(led, name), `${text}\n`);
    const script = spawn("/bin/sh", ["-c", BLINK_SCRIPT, "sh", led, String(seconds)], { stdio: "ignore" });
    const ended = once(script, "exit");
    onTestFinished(async () => {
      script.kill();
      await ended;
      rmSync(led, { recursive: true });
    });
    return { script, ended, read: (name: string) => readFileSync(join(led, name), "utf8").trim() };
  }

  it("restores the trigger when the time is up", async () => {
    const { ended, read } = start({ trigger: "none timer [mmc0] heartbeat", brightness: "0" }, 0);
    await ended;
    expect([read("delay_on"), read("trigger")]).toEqual(["150", "mmc0"]);
  });

  it("restores the trigger when it is stopped", async () => {
    const { ended, read, script } = start({ trigger: "none timer [default-on]", brightness: "255" }, 60);
    await expect.poll(() => read("delay_off")).toBe("150");
    expect(read("trigger")).toBe("timer");
    script.kill("SIGTERM");
    await ended;
    expect(read("trigger")).toBe("default-on");
  });

  it("restores the rhythm of an LED that was already blinking", async () => {
    const { ended, read } = start(
      { trigger: "none [timer]", brightness: "0", delay_on: "20", delay_off: "980" },
      0,
    );
    await ended;
    expect(["trigger", "delay_on", "delay_off"].map(read)).toEqual(["timer", "20", "980"]);
  });

  it("restores the brightness of an LED without a trigger", async () => {
    const { ended, read, script } = start({ trigger: "[none] timer", brightness: "255" }, 60);
    await expect.poll(() => read("delay_off")).toBe("150");
    writeFileSync(join(script.spawnargs.at(-2) ?? "", "brightness"), "0\n");
    script.kill("SIGTERM");
    await ended;
    expect([read("trigger"), read("brightness")]).toEqual(["none", "255"]);
  });
});

describe("choosing the LED", () => {
  async function blinked(triggers: Readonly<Record<string, string>>) {
    let led: string | undefined;
    const access: Pick<RootAccess, "read" | "run" | "write"> = {
      read: async (path) => triggers[path.split("/").at(-2) ?? ""],
      write: async () => {},
      async run(program, args) {
        if (program === "systemd-run") led = args.at(-2);
        return succeeded();
      },
    };
    await blinkLed(access as RootAccess, 5);
    return led;
  }

  it("finds the activity LED under its older name, and prefers it to the power LED", async () => {
    expect(await blinked({ led0: "timer [mmc0]", led1: "timer [input]" })).toBe("/sys/class/leds/led0");
  });

  it("says so if the machine has none", async () => {
    await expect(blinked({})).rejects.toThrow("That node has no activity LED");
  });

  it("says so if the kernel cannot blink it", async () => {
    await expect(blinked({ ACT: "none [mmc0]" })).rejects.toThrow("ledtrig-timer");
  });
});
