import type { DeploymentView } from "@pi-controller/deployments/contract";
import type { GpioPage, GpioView } from "@pi-controller/pins/contract";
import type { NodePage } from "@pi-controller/schema";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TEST_IMAGE } from "../support/kubernetes-tools.ts";
import type { TwoClusters } from "../support/machines/two-clusters.ts";
import { waitFor } from "../support/wait.ts";

const POLL = { timeout: 240_000, interval: 1_000 };
const PATIENTLY = { withinMs: 240_000, everyMs: 1_000 };
/** As process 1, httpd would ignore SIGTERM and hold up the deletion. */
const SERVE = ["sh", "-c", "trap exit TERM; httpd -f -p 8080 & wait"];

/** Placement by the power budget, on boards that allow 165 mW. */
export function describePower(clusters: () => TwoClusters): void {
  const loads: GpioView[] = [];

  function apply(name: string, pin: string, changes: object = {}) {
    const placement = { pins: [`${pin}:output`], power: "100mW" };
    const app = { name, image: TEST_IMAGE, port: 8080, clusters: ["home"], command: SERVE, placement };
    return clusters().command("POST", "deployments", { source: JSON.stringify({ ...app, ...changes }) });
  }

  async function heldByPods() {
    const { items } = await clusters().command<GpioPage>("GET", "pins");
    return items.filter(({ purpose }) => purpose.startsWith("Pod apps/lamp-"));
  }

  describe("an app that needs power", () => {
    beforeAll(async () => {
      const { items } = await clusters().command<NodePage>("GET", "nodes");
      for (const { id: node } of items.filter(({ name }) => name === "pi-a" || name === "pi-c")) {
        const load = { node, resource: "GPIO5", mode: { kind: "output" }, ttlMs: null, powerMilliwatts: 80 };
        loads.push(await clusters().command<GpioView>("POST", "pins", load));
      }
    });

    afterAll(async () => {
      for (const { id } of loads) await clusters().command("DELETE", `pins/${id}?force=true`);
      await clusters().command("DELETE", "deployments/lamp");
      await waitFor("the pin is released", async () => (await heldByPods()).length === 0, PATIENTLY);
    });

    it("runs on the node that has enough left, and reserves it", async () => {
      await apply("lamp", "GPIO22");
      await expect.poll(heldByPods, POLL).toMatchObject([{ nodeName: "pi-b", powerMilliwatts: 100 }]);
    });

    it("is refused once another app has taken that power", async () => {
      await expect(apply("fan", "GPIO23")).rejects.toThrow("pi-b (65 mW of its power budget left");
    });

    it("can be updated, although its own replica holds the power", async () => {
      await apply("lamp", "GPIO22", { env: { COLOUR: "red" } });
      const units = async () =>
        (await clusters().command<DeploymentView>("GET", "deployments/lamp")).status.units;
      await expect.poll(units, POLL).toMatchObject([{ revision: 2, state: "Available" }]);
    });
  });
}
