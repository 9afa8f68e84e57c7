import { describe, expect, it } from "vitest";
import { examplesInSection } from "../../support/examples.ts";
import { setSensors } from "../../support/sensors.ts";
import type { SharedMesh } from "./shared.ts";

/** The guide's example, on the node that pictl does not talk to, and with a secret. */
const HOME =
  `${examplesInSection("docs/guides/home-file.md", "Format")[0]?.text.trimEnd()}\n    secrets: [API_KEY]\n`
    .replaceAll("pi-a", "pi-b")
    .replace("chip: bme280", "chip: bme280\n    interval: 1s");
const SECRET = "correct horse battery staple";
/** Each poll runs a whole command. */
const SLOWLY = { interval: 500 };

export function describeHomeFile(mesh: SharedMesh): void {
  const { pictl, succeed } = mesh;

  describe("pictl with a home file", () => {
    it("changes nothing if a node rejects the last item of a file", async () => {
      const { code, stderr } = await pictl("apply -f -", HOME.replace("0 7 * * *", "0 25 * * *"), {
        PICTL_SECRET_API_KEY: SECRET,
      });
      expect(stderr).toContain("standard input, line 29: job report: schedule.cron");
      expect(code).toBe(2);
      expect(await succeed("export")).toContain("devices: []\nrules: []\njobs: []\n");
    });

    it("applies a file, after which applying it or an export again changes nothing", async () => {
      await succeed("apply -f -", `\uFEFF${HOME.replaceAll("\n", "\r\n")}`, { PICTL_SECRET_API_KEY: SECRET });
      const exported = await succeed("export");
      expect(exported).toMatch(/name: frost-guard.*name: heater\n {4}node: pi-b\n.*secrets: \[API_KEY\]/s);
      expect(exported).not.toContain(SECRET);
      for (const text of [HOME, exported])
        expect(await succeed("apply -f - --prune", text)).toBe("Nothing to change.\n");
    });

    it("scans another node, and reads the sensor until it is unplugged", async () => {
      expect(await succeed("devices sensors scan pi-b")).toMatch(
        /28-0316a279b1ff +ds18b20 +no.*i2c-1:0x76 +bme280 or bmp280 +yes/s,
      );
      const state = async (): Promise<unknown> => JSON.parse(await succeed("devices get air -o json")).state;
      setSensors(mesh.other, "i2c-1:0x76 temperature=12.5");
      await expect.poll(state, SLOWLY).toMatchObject({ status: "ok", values: { temperature: 12.5 } });
      setSensors(mesh.other, "bme280 unplugged");
      await expect
        .poll(state, SLOWLY)
        .toMatchObject({ status: "failed", problem: expect.stringContaining("is not responding") });
    });

    it("updates items, and prunes only after a confirmation", async () => {
      const changed = `${HOME.replace("    maxOn: 2h\n", "").replace("target: 8", "target: 5")}    paused: true\n`;
      expect((await succeed("apply -f -", changed)).match(/^update/gm)).toHaveLength(3);
      expect(await succeed("apply -f -", changed)).toBe("Nothing to change.\n");
      const empty = "devices: []\nrules: []\njobs: []\n";
      expect(await pictl("apply -f - --prune", empty)).toMatchObject({ code: 2 });
      expect((await succeed("apply -f - --prune --yes", empty)).match(/^delete/gm)).toHaveLength(5);
      await expect.poll(() => succeed("export"), SLOWLY).toContain(empty);
    });

    it("reports dead-time waits, outputs freed by clearing a stop, and rules suspended by an edit", async () => {
      setSensors(mesh.other, "bme280 temperature=12");
      await succeed("devices create air pi-b sensor --chip bme280 --interval 1s");
      await succeed("devices create heater pi-b switch --gpio 17");
      await succeed(
        "devices create up pi-b switch --gpio 5 --active-low --interlock shutter --dead-time 10m",
      );
      await succeed("devices create down pi-b switch --gpio 6 --active-low --interlock shutter");
      expect(await succeed("devices set up on")).toMatch(/^switching on at /);

      const thermostat = "thermostat: { sensor: air, output: heater, target: 20, minOffSeconds: 0 }";
      await succeed("apply -f -", `rules: [{ name: frost, ${thermostat} }]`);
      await expect
        .poll(() => succeed("devices list"), SLOWLY)
        .toMatch(/heater .* on .*thermostat frost wants it on/);
      expect((await pictl("devices get heater")).stderr).toContain("On: thermostat frost wants it on");

      await succeed("pins stop pi-b");
      expect(await pictl("pins clear-stop pi-b")).toMatchObject({
        code: 0,
        stderr: expect.stringContaining(
          "will turn on again:\n  heater on pi-b: thermostat frost wants it on\n",
        ),
      });

      const { stderr } = await pictl("devices update air --calibration temperature=32,scale=1.8,unit=°F");
      expect(stderr).toMatch(/These rules use it: frost\..*The rule frost is suspended: air was/s);
    });
  });
}
