import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger, systemClock } from "@pi-controller/runtime";
import { expect, it, onTestFinished } from "vitest";
import { localFiles } from "../local/local-access.ts";
import { SimulatedSystemd } from "./simulated-systemd.ts";

it("starts only the enabled units at boot", async () => {
  const root = mkdtempSync(join(tmpdir(), "simulated-systemd-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const units = join(root, "etc/systemd/system");
  mkdirSync(join(units, "multi-user.target.wants"), { recursive: true });
  writeFileSync(join(units, "one.service"), "ExecStart=/usr/bin/one\n");
  const started: (readonly string[])[] = [];
  const systemd = () =>
    new SimulatedSystemd({
      clock: systemClock(),
      logger: silentLogger,
      files: localFiles({ root }),
      root,
      isReady: async () => true,
      reboot: () => undefined,
      async start(command) {
        started.push(command);
        return { ended: Promise.resolve(0), stop: async () => undefined };
      },
    });
  await systemd().control(["enable", "one.service"]);
  const next = systemd();
  await next.boot();
  await expect.poll(() => started.length).toBeGreaterThan(0);
  await next.shutDown();
  expect(started).toEqual([["/usr/bin/one"]]);
});
