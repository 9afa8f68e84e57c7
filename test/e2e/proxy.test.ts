import { TEST_CLIENT, testProvider } from "@pi-controller/access/oidc-testing";
import type { Browser } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bearer } from "../../scripts/mesh-setup.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { addUser } from "../support/acts.ts";
import { goToPage, launchBrowser, logInOn, nodeRow, openLoggedIn, openPage } from "../support/browser.ts";
import { freePort } from "../support/free-ports.ts";
import { expectInstallable } from "../support/installable.ts";
import { startMesh } from "../support/meshes.ts";
import { startNginx } from "../support/nginx.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

/** Removes the features that the UI and its libraries use, but browsers of late 2021 lack. */
const WITHOUT_NEWER_FUNCTIONS = `
  for (const name of ["toSorted", "toReversed", "toSpliced", "with", "findLast", "findLastIndex"]) {
    delete Array.prototype[name];
  }
  for (const name of ["any", "timeout"]) delete AbortSignal[name];
  for (const owner of [Object, Map]) delete owner.groupBy;
  for (const name of ["withResolvers", "try"]) delete Promise[name];
  for (const name of ["canParse", "parse"]) delete URL[name];
  for (const name of ["union", "difference", "intersection", "isSubsetOf"]) delete Set.prototype[name];
  delete Object.hasOwn;
  delete Array.fromAsync;
  delete globalThis.structuredClone;
`;
const PAGES = [
  "Pins",
  "Clusters",
  "Jobs",
  "Events",
  "Mesh settings",
  "Updates",
  "Security",
  "Nodes",
  "Overview",
];

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.nginx))(
  "the web UI behind nginx",
  () => {
    const cleanup = new Cleanup();
    let browser: Browser;
    let peer: PeerProcess;
    let proxy: string;

    beforeAll(async () => {
      browser = await launchBrowser(cleanup);
      const port = await freePort();
      proxy = `https://127.0.0.1:${port}`;
      const redirectUris = ["/", "/pi/"].map((path) => `${proxy}${path}api/v1/oidc/callback`);
      const provider = await testProvider({ redirectUris });
      cleanup.add(() => provider.stop());
      const flags = [
        ...["--trusted-proxy", "127.0.0.1"],
        ...["--oidc-issuer", provider.issuer, "--oidc-client-id", TEST_CLIENT, "--oidc-label", "Garden"],
      ];
      [peer] = await startMesh(cleanup, 1, { flags });
      await startNginx(cleanup, peer.url, port);
    });
    afterAll(() => cleanup.run());

    it.each(["/", "/pi/"])("works at %s, including logins, links, reloads and streams", async (path) => {
      const { page, complaints } = await openLoggedIn(cleanup, browser, proxy + path, peer.access);
      await expectInstallable(page, proxy + path);
      await goToPage(page, "Nodes");
      await nodeRow(page, "pi-a").getByText(/\d °C/).waitFor();
      await page.getByRole("link", { name: "pi-a", exact: true }).click();
      await page.getByRole("heading", { level: 1, name: "pi-a" }).waitFor();
      expect(page.url()).toContain(`${proxy}${path}nodes/`);
      await page.reload();
      await page.getByRole("heading", { level: 1, name: "pi-a" }).waitFor();
      await expectInstallable(page, proxy + path);
      await goToPage(page, "Pins");
      await page.getByText("GPIO17").first().waitFor();
      expect(complaints).toEqual([]);
    });

    it("logs in through an OpenID provider at / and /pi/, and returns to the original page", async () => {
      const ada = await addUser(peer, "ada", ["operator"]);
      const link = { oidcSubject: "ada", password: peer.access.password };
      expect(await peer.send("PATCH", `/api/v2/users/${ada.id}`, link)).toMatchObject({ status: 200 });
      const confirmation = { password: peer.access.password };
      expect(await peer.send("POST", "/api/v2/oidc-providers/trust", confirmation)).toMatchObject({
        status: 200,
      });
      for (const path of ["/", "/pi/"]) {
        const { page, complaints } = await openPage(cleanup, browser, "about:blank");
        // The provider's page wants a font from the internet.
        await page.context().route(
          ({ hostname }) => hostname !== "127.0.0.1",
          (route) => route.abort(),
        );
        await page.goto(`${proxy}${path}events`);
        await page.getByRole("link", { name: "Garden" }).click();
        await page.locator("input[name=login]").fill("ada");
        await page.locator("input[name=password]").fill("any");
        await page.getByRole("button", { name: "Sign-in" }).click();
        await page.getByRole("button", { name: "Continue" }).click();
        await page.getByRole("heading", { level: 1, name: "Events" }).waitFor();
        expect(page.url()).toBe(`${proxy}${path}events`);
        await page.reload();
        await page.getByRole("heading", { level: 1, name: "Events" }).waitFor();
        expect(complaints).toEqual([]);
      }
    });

    it("shows every page in a browser from 2021", async () => {
      const { page, complaints } = await openPage(cleanup, browser, "about:blank");
      await page.addInitScript(WITHOUT_NEWER_FUNCTIONS);
      await page.goto(`${proxy}/pi/`);
      await logInOn(page, peer.access);
      for (const name of PAGES) {
        await goToPage(page, name);
        await page.getByRole("heading", { level: 1 }).first().waitFor();
      }
      await goToPage(page, "Pins");
      await page.getByText("GPIO17").first().waitFor();
      expect(complaints).toEqual([]);
    });

    it("shows a notice in an unsupported browser", async () => {
      const { page } = await openPage(cleanup, browser, "about:blank");
      await page.route("**/assets/*.js", (route) =>
        route.fulfill({ contentType: "text/javascript", body: "let x = ;" }),
      );
      await page.goto(peer.url);
      await page.getByText("your browser is too old").waitFor();
    });

    it("records the browser's address in the audit log, not the proxy's", async () => {
      const ask = { headers: { ...bearer(peer.access), "x-forwarded-for": "192.0.2.7" }, method: "DELETE" };
      await peer.request("/api/v2/nodes/nobody", ask);
      const { body } = await peer.request("/api/v2/audit?limit=5", { headers: bearer(peer.access) });
      expect(JSON.stringify(body)).toContain("192.0.2.7");
    });
  },
);
