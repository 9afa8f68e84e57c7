import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { dmaObstacle } from "./dma-switcher.ts";

const SOCKET = "run/pi-controller-pwm/socket";

function obstacleWith(...paths: readonly string[]): string | undefined {
  const root = mkdtempSync(join(tmpdir(), "pi-controller-dma-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const path of paths) mkdirSync(join(root, path), { recursive: true });
  return dmaObstacle(root);
}

it("finds no obstacle to DMA on a Pi with the package's socket", () => {
  expect(obstacleWith(SOCKET)).toBeUndefined();
});

it("names the missing socket, as in a container", () => {
  expect(obstacleWith()).toContain("pi-controller-pwm.socket");
});

it.each(["3f203000.i2s", "fe203000.i2s"])("leaves the PCM clock to the sound card at %s", (device) => {
  expect(obstacleWith(SOCKET, `sys/bus/platform/devices/${device}`)).toContain("sound card");
});
