import type { GpioView } from "@pi-controller/pins/contract";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { addUser, logIn } from "../support/acts.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { type KubeMesh, startKubeMesh } from "../support/kube-mesh.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { PinObjects } from "../support/pin-objects.ts";
import { clientOf, codeOf } from "../support/pins.ts";

const object = (kind: string, name: string, spec: object, namespace = "default") => ({
  apiVersion: "hardware.pi-controller.io/v1",
  kind,
  metadata: { name, namespace },
  spec,
});
/** The browser reports each request that a peer refuses. */
const REFUSED = /status of 503/;

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.kubernetes))(
  "pins of a cluster in the web UI",
  () => {
    const cleanup = new Cleanup();
    afterAll(() => cleanup.run());
    let mesh: KubeMesh;
    let server: PeerProcess;
    let agent: PeerProcess;
    let page: Page;
    let complaints: readonly string[];

    beforeAll(async () => {
      mesh = await startKubeMesh(cleanup, 2, { servers: 1 });
      [server, agent] = mesh.peers as [PeerProcess, PeerProcess];
      await new PinObjects(mesh, server).installed();
      const browser = await launchBrowser(cleanup);
      // Open the UI of the agent node, which has to query the server node.
      ({ page, complaints } = await openLoggedIn(
        cleanup,
        browser,
        `${agent.url}/clusters/home`,
        agent.access,
      ));
    }, 480_000);

    const pins = () => page.getByRole("region", { name: "Pins", exact: true });
    const row = (name: string) => pins().getByRole("row", { name: new RegExp(`^${name} `) });

    it("says how to begin with the first one", async () => {
      const manifest = pins().getByRole("textbox", { name: "GPIOPin manifest" });
      await manifest.waitFor();
      await expectFits(page, "cluster-pins-none");
      await expectAccessible(page, "a cluster without pins");
      await mesh.apply([parse(await manifest.inputValue())]);
      await row("lamp").getByText("ready", { exact: true }).waitFor({ timeout: 30_000 });
      await mesh.kubectl(["delete", "gpiopin", "lamp"]);
      await manifest.waitFor();
    }, 60_000);

    it("shows what is held, what waits and why, and what quotas leave", async () => {
      await mesh.apply([
        object("GPIOQuota", "small", { hard: { gpiopins: 2, "power-budget": "2W" } }),
        object("GPIOPin", "pump", {
          pin: 17,
          mode: "output",
          state: "high",
          onExpire: "low",
          power: "100mW",
        }),
        object("GPIOPin", "valve", { pin: 27, nodeSelector: { floor: "3" } }),
      ]);
      await row("pump").getByText("ready", { exact: true }).waitFor({ timeout: 30_000 });
      await row("valve").getByText("has no label floor=3").waitFor({ timeout: 30_000 });
      await pins().getByText("GPIOPins: 1 of 2").waitFor({ timeout: 30_000 });
      await pins().getByText("Power: 100mW of 2W").waitFor();
      await expectFits(page, "cluster-pins");
      await expectAccessible(page, "pins of a cluster");
      await page.emulateMedia({ colorScheme: "dark" });
      await expectFits(page, "cluster-pins-dark");
      await expectAccessible(page, "pins of a cluster in the dark");
      await page.emulateMedia({ colorScheme: null });
    }, 180_000);

    it("says what a pod waits for that claims a pin", async () => {
      const expression = "device.attributes['pins.pi-controller.io'].gpio == 99";
      const exactly = { deviceClassName: "pin.pi-controller.io", selectors: [{ cel: { expression } }] };
      const claim = {
        apiVersion: "resource.k8s.io/v1",
        kind: "ResourceClaim",
        metadata: { name: "wire", namespace: "default" },
        spec: { devices: { requests: [{ name: "pin", exactly }] } },
      };
      const container = { name: "main", image: "busybox", resources: { claims: [{ name: "pin" }] } };
      const pod = {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name: "blink", namespace: "default" },
        spec: { resourceClaims: [{ name: "pin", resourceClaimName: "wire" }], containers: [container] },
      };
      await mesh.apply([claim, pod]);
      await row("wire")
        .getByText("Pod blink waits for a node that fits. Kubernetes says: 0/2")
        .waitFor({ timeout: 30_000 });
      await expectFits(page, "cluster-pins-claim");
      await mesh.kubectl(["delete", "pod/blink", "resourceclaim/wire"]);
    }, 60_000);

    it("shows nobody the pins of a namespace that they may not list", async () => {
      const rules = [{ verbs: ["list"], resources: ["gpio"], namespaces: ["garden"] }];
      await agent.send("PUT", "/api/v1/roles/gardener", { rules, password: agent.access.password });
      const { cookie } = await logIn(agent, await addUser(agent, "mona", ["gardener"]));
      const ask = (query = "") =>
        agent.request(`/api/v1/clusters/home/pins${query}`, { headers: { cookie } });
      // The server checks the user again, so it must have heard of her and her role.
      await expect.poll(async () => (await ask()).body).toEqual({ items: [], total: 0, quotas: [] });
      expect((await ask("?namespace=default")).status).toBe(403);
    }, 60_000);

    it("leads to the pin, whose card names the object and takes the pin from it", async () => {
      await row("pump").getByRole("link", { name: "GPIO17" }).click();
      const card = page.getByRole("region", { name: "Details of GPIO17" });
      await card.getByText("GPIOPin default/pump").waitFor();
      await expectFits(page, "cluster-pins-card");
      await card.getByRole("button", { name: "Force release" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("kubectl delete gpiopin pump --namespace default").waitFor();
      await expectFits(page, "cluster-pins-force");
      await expectAccessible(page, "taking a pin from a cluster");
      const client = clientOf(agent);
      const { id } = (await client.gpio.list({})).items[0] as GpioView;
      await dialog.getByRole("button", { name: "Force release" }).click();
      await dialog.waitFor({ state: "detached" });
      expect(await codeOf(client.gpio.get(id))).toBe("NOT_FOUND");
    }, 180_000);

    it("shows a long list in parts, and says when no server answers", async () => {
      await page.goto(`${agent.url}/clusters/home`);
      const waiting = Array.from({ length: 60 }, (_, index) =>
        object("GPIOPin", `spare-${index}`, { pin: 5, nodeSelector: { floor: "3" } }),
      );
      await mesh.apply(waiting);
      await pins().getByRole("button", { name: "Show all 62" }).click({ timeout: 30_000 });
      await row("spare-59").waitFor();
      await expectFits(page, "cluster-pins-many");
      await server.kill("SIGKILL");
      await pins().getByText("No server of cluster home is answering").waitFor({ timeout: 30_000 });
      await expectFits(page, "cluster-pins-error");
      await expectAccessible(page, "a cluster whose server is away");
      expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]);
    }, 180_000);
  },
);
