// Features: nodes, provisioning
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { afterEach, describe, expect, it } from "vitest";
import { becomesMember, randomPassword } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import {
  expectFits,
  goToPage,
  launchBrowser,
  logInOn,
  nodeRow,
  openAddNode,
  openLoggedIn,
  openPage,
} from "../support/browser.ts";
import { connectTls } from "../support/from-host.ts";
import { startOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** The set-up code shown on an unclaimed peer's console. */
function codeOnConsole(peer: PeerProcess): string {
  const [, code] = /"setupCode":"([^"]+)"/.exec(peer.log) ?? [];
  if (code === undefined) throw new Error(`${peer.name} shows no set-up code`);
  return code;
}

/** Where another machine finds the UI of a peer. */
function urlFromElsewhere(peer: PeerProcess, host: Host, scheme = "https"): string {
  return `${scheme}://${host.address}:${new URL(peer.url).port}`;
}

async function approve(page: Page, peer: PeerProcess, password: string, step: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByRole("heading", { name: `Approve ${peer.name}?` }).waitFor();
  expect(await dialog.innerText()).toContain((await peer.session()).fingerprint);
  await dialog.getByLabel("Set-up code", { exact: true }).fill(codeOnConsole(peer));
  await dialog.getByLabel("Your password", { exact: true }).fill(password);
  await expectFits(page, `${step}-approve`);
  await dialog.getByRole("button", { name: "Approve", exact: true }).click();
  await dialog.getByRole("heading", { name: `${peer.name} approved` }).waitFor();
  await expectFits(page, `${step}-admitted`);
  await dialog.getByRole("button", { name: "Done" }).click();
}

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.namespaces))(
  "three Raspberry Pis with empty cards and a laptop",
  () => {
    it("form a mesh using only a browser over HTTPS, and accept the same login", async () => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      const [hostA, hostB, hostC, laptop] = ["pi-a", "pi-b", "pi-c", "laptop"].map((name) =>
        lan.addHost(name),
      );
      if (!hostA || !hostB || !hostC || !laptop) throw new Error("There are four hosts");
      const password = randomPassword();
      const first = await startOn(cleanup, hostA, "pi-a");
      const browser = await launchBrowser(cleanup, laptop);

      // What a person types: no scheme, so that the browser asks by plain HTTP first.
      const { page, complaints } = await openPage(cleanup, browser, urlFromElsewhere(first, hostA, "http"));
      await page.getByRole("heading", { level: 1, name: "Set up pi-a" }).waitFor();
      expect(page.url()).toMatch(/^https:/);
      expect(await page.innerText("main")).toContain((await first.session()).fingerprint);
      await expectFits(page, "1-setup");
      await page.getByLabel("Set-up code", { exact: true }).fill(codeOnConsole(first).toLowerCase());
      await page.getByLabel("Password", { exact: true }).fill(password);
      await page.getByLabel("Repeat password", { exact: true }).fill(password);
      await expectFits(page, "2-setup-filled");
      await page.getByRole("button", { name: "Create mesh" }).click();
      await page
        .getByRole("dialog", { name: "Create emergency kit" })
        .getByRole("button", { name: "Later" })
        .click();
      await page.getByRole("region", { name: "Nodes" }).getByText("1 of 1 up").waitFor();
      await expectFits(page, "3-alone");

      // One is discovered automatically, and the other is out of multicast range.
      const second = await startOn(cleanup, hostB, "pi-b");
      const attention = page.getByRole("region", { name: "Needs attention" });
      await attention.getByRole("link", { name: "is waiting for approval" }).click();
      await nodeRow(page, "pi-a").getByText("alive").waitFor();
      await page.getByRole("heading", { name: "1 node is waiting for approval" }).waitFor();
      await expectFits(page, "4-pending");
      await page.getByRole("button", { name: "Approve pi-b" }).click();
      await approve(page, second, password, "5-seen");
      await nodeRow(page, "pi-b").getByText("alive").waitFor();

      const third = await startOn(cleanup, hostC, "pi-c", { flags: ["--no-mdns"] });
      const [, meshPort] = /\/tcp\/(\d+)/.exec(third.meshAddress) ?? [];
      await openAddNode(page, "Already installed");
      await expectFits(page, "6-add");
      await page.getByLabel("Not listed?").fill(`${hostC.address}:${meshPort}`);
      await page.getByRole("button", { name: "Look up" }).click();
      await approve(page, third, password, "7-looked-up");
      for (const name of ["pi-a", "pi-b", "pi-c"]) await nodeRow(page, name).getByText("alive").waitFor();
      await expectFits(page, "8-three");

      // A node is alive in the mesh before it opens its API.
      await becomesMember((path, init) => third.request(path, init));
      const elsewhere = await openPage(cleanup, browser, urlFromElsewhere(third, hostC));
      await expectFits(elsewhere.page, "9-login");
      await logInOn(elsewhere.page, { userName: "admin", password });
      await goToPage(elsewhere.page, "Nodes");
      for (const name of ["pi-a", "pi-b", "pi-c"]) {
        await nodeRow(elsewhere.page, name).getByText("alive").waitFor();
      }
      await elsewhere.page.goto(`${urlFromElsewhere(third, hostC)}/security/certificates`);
      await elsewhere.page.getByRole("table", { name: "Certificates" }).waitFor();
      await expectFits(elsewhere.page, "10-certificates");

      // All three must be trusted under the root certificate that the UI offers.
      const downloading = elsewhere.page.waitForEvent("download");
      await elsewhere.page.getByRole("link", { name: "root.crt" }).click();
      const root = new X509Certificate(readFileSync(await (await downloading).path()));
      expect(await elsewhere.page.innerText("main")).toContain(root.fingerprint256);
      const ca = root.toString();
      for (const [peer, host] of [
        [first, hostA],
        [second, hostB],
        [third, hostC],
      ] as const) {
        const at = { host: host.address, port: Number(new URL(peer.url).port), ca };
        const trusted = { protocol: "TLSv1.3", problem: null };
        expect(await connectTls(laptop, at), `${peer.name} by address`).toMatchObject(trusted);
        const servername = `${peer.name}.local`;
        expect(await connectTls(laptop, { ...at, servername }), servername).toMatchObject(trusted);
        expect(await connectTls(laptop, { ...at, servername: "other.local" })).not.toMatchObject(trusted);
      }
      expect([...complaints, ...elsewhere.complaints]).toEqual([]);
    });
  },
);

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.namespaces))(
  "a Raspberry Pi that is approved under a name that is taken",
  () => {
    it("is shown with its real name, and a link that replaces its namesake", async () => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      const desk = lan.addHost("desk");
      const first = await startOn(cleanup, desk, "porch");
      const access = await first.claim("names");
      const second = await startOn(cleanup, lan.addHost("card"), "porch");
      const { page } = await openLoggedIn(cleanup, await launchBrowser(cleanup, desk), first.url, access);
      await goToPage(page, "Nodes");
      await page.getByRole("button", { name: "Approve porch" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel("Set-up code", { exact: true }).fill(codeOnConsole(second));
      await dialog.getByLabel("Your password", { exact: true }).fill(access.password);
      await dialog.getByRole("button", { name: "Approve", exact: true }).click();
      await dialog.getByRole("heading", { name: /^porch-\w{5} approved$/ }).waitFor();
      await dialog.getByRole("link", { name: "replace porch" }).click();
      await page.getByRole("heading", { level: 1, name: "Replace a node" }).waitFor();
      expect(new URL(page.url()).searchParams.get("node")).toBe((await first.session()).node);
    });
  },
);

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.namespaces))(
  "a Raspberry Pi that does not announce itself",
  () => {
    it("is found by a network scan, which offers to install Pi-Controller on it", async () => {
      const lan = new Ethernet();
      cleanup.add(() => lan.remove());
      const [desk, silent] = [lan.addHost("desk"), lan.addHost("silent")];
      silent.changeCard("dc:a6:32:01:02:03");
      const peer = await startOn(cleanup, desk, "desk");
      const access = await peer.claim("find-ui");
      const browser = await launchBrowser(cleanup, desk);
      const { page, complaints } = await openLoggedIn(cleanup, browser, peer.url, access);

      const dialog = await openAddNode(page, "Over SSH");
      await dialog.getByText("found yet").waitFor();
      const network = dialog.getByRole("textbox", { name: "Network" });
      expect(await network.inputValue()).toBe("10.99.0.0/24");
      await network.fill("192.168.1.0/24");
      await dialog.getByRole("button", { name: "Search" }).click();
      await dialog.getByText("must be within one of this node's private networks").first().waitFor();
      await network.fill("10.99.0.0/24");
      await dialog.getByRole("button", { name: "Search" }).click();
      await dialog.getByRole("row", { name: `${silent.address} dc:a6:32:01:02:03` }).waitFor();
      await expectFits(page, "find-machines");
      await dialog.getByRole("button", { name: `Install on ${silent.address}` }).click();
      await page.getByRole("dialog", { name: /^Install Pi-Controller on / }).waitFor();
      // Expected errors: the foreign address range, and the machine without SSH.
      expect(complaints.filter((text) => !/status of (?:400|503)/.test(text))).toEqual([]);
    });
  },
);
