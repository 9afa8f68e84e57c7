import type { GpioView } from "@pi-controller/pins/contract";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parse } from "yaml";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { addUser, logIn } from "../support/acts.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import type { KubeMesh } from "../support/kube-mesh.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { manifest } from "../support/pin-objects.ts";
import { clientOf, codeOf } from "../support/pins.ts";

/** The browser reports each request that a peer refuses. */
const REFUSED = /status of 503/;

interface Scene {
  readonly mesh: KubeMesh;
  readonly server: PeerProcess;
  readonly agent: PeerProcess;
  readonly page: Page;
  readonly complaints: readonly string[];
}

/** The pins on a cluster's page. @param mesh has a server, an agent and no pin objects. The server is killed at the end */
export function describePinsPage(mesh: () => KubeMesh): void {
  describe.skipIf(skipWithout(capabilities.browser))("the cluster's page", () => {
    const cleanup = new Cleanup();
    let scene: Scene;
    beforeAll(async () => {
      const [server, agent] = mesh().peers as [PeerProcess, PeerProcess];
      // The agent has to query the server for this page.
      const url = `${agent.url}/clusters/home`;
      const { page, complaints } = await openLoggedIn(
        cleanup,
        await launchBrowser(cleanup),
        url,
        agent.access,
      );
      scene = { mesh: mesh(), server, agent, page, complaints };
    });
    afterAll(() => cleanup.run());

    it("shows a working example manifest", () => beginWithManifest(scene));
    it("shows held pins, waiting objects with their reasons, and quota usage", () =>
      showPinsAndQuotas(scene));
    it("shows what a pod that claims a pin is waiting for", () => showWaitingPod(scene));
    it("hides the pins of a namespace that the user may not list", () => hideOtherNamespaces(scene));
    it("links to the pin's card, which names the object and can force a release", () => forceRelease(scene));
    it("paginates a long list, and reports when no server responds", () => showLongListAndOutage(scene));
  });
}

const pins = (page: Page) => page.getByRole("region", { name: "Pins", exact: true });
const row = (page: Page, name: string) => pins(page).getByRole("row", { name: new RegExp(`^${name} `) });

async function beginWithManifest({ mesh, page }: Scene): Promise<void> {
  const example = pins(page).getByRole("textbox", { name: "GPIOPin manifest" });
  await example.waitFor();
  await expectFits(page, "cluster-pins-none");
  await expectAccessible(page, "a cluster without pins");
  await mesh.apply([parse(await example.inputValue())]);
  await row(page, "lamp").getByText("ready", { exact: true }).waitFor();
  await mesh.kubectl(["delete", "gpiopin", "lamp"]);
  await example.waitFor();
}

async function showPinsAndQuotas({ mesh, page }: Scene): Promise<void> {
  await mesh.apply([
    manifest("GPIOQuota", "small", { hard: { gpiopins: 2, "power-budget": "2W" } }),
    manifest("GPIOPin", "pump", {
      pin: 17,
      mode: "output",
      state: "high",
      onExpire: "low",
      power: "100mW",
    }),
    manifest("GPIOPin", "valve", { pin: 27, nodeSelector: { floor: "3" } }),
  ]);
  await row(page, "pump").getByText("ready", { exact: true }).waitFor();
  await row(page, "valve").getByText("has no label floor=3").waitFor();
  await pins(page).getByText("GPIOPins: 1 of 2").waitFor();
  await pins(page).getByText("Power: 100mW of 2W").waitFor();
  await expectFits(page, "cluster-pins");
  await expectAccessible(page, "pins of a cluster");
  await page.emulateMedia({ colorScheme: "dark" });
  await expectFits(page, "cluster-pins-dark");
  await expectAccessible(page, "pins of a cluster in the dark");
  await page.emulateMedia({ colorScheme: null });
}

async function showWaitingPod({ mesh, page }: Scene): Promise<void> {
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
  await row(page, "wire")
    .getByText("Pod blink is waiting for a suitable node. Kubernetes reports: 0/2")
    .waitFor();
  await expectFits(page, "cluster-pins-claim");
  await mesh.kubectl(["delete", "pod/blink", "resourceclaim/wire"]);
}

async function hideOtherNamespaces({ agent }: Scene): Promise<void> {
  const rules = [{ verbs: ["list"], resources: ["gpio"], namespaces: ["garden"] }];
  await agent.send("PUT", "/api/v2/roles/gardener", { rules, password: agent.access.password });
  const { cookie } = await logIn(agent, await addUser(agent, "mona", ["gardener"]));
  const ask = (query = "") => agent.request(`/api/v2/clusters/home/pins${query}`, { headers: { cookie } });
  // The server checks the user again, so it must have heard of her and her role.
  await expect.poll(async () => (await ask()).body).toEqual({ items: [], total: 0, quotas: [] });
  expect((await ask("?namespace=default")).status).toBe(403);
}

async function forceRelease({ agent, page }: Scene): Promise<void> {
  await row(page, "pump").getByRole("link", { name: "GPIO17" }).click();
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
}

async function showLongListAndOutage({ mesh, server, agent, page, complaints }: Scene): Promise<void> {
  await page.goto(`${agent.url}/clusters/home`);
  const waiting = Array.from({ length: 60 }, (_, index) =>
    manifest("GPIOPin", `spare-${index}`, { pin: 5, nodeSelector: { floor: "3" } }),
  );
  await mesh.apply(waiting);
  await pins(page).getByRole("button", { name: "Show all 62" }).click();
  await row(page, "spare-59").waitFor();
  await expectFits(page, "cluster-pins-many");
  await server.kill("SIGKILL");
  await pins(page).getByText("No server of cluster home is responding").waitFor();
  await expectFits(page, "cluster-pins-error");
  await expectAccessible(page, "a cluster whose server is away");
  expect(complaints.filter((text) => !REFUSED.test(text))).toEqual([]);
}
