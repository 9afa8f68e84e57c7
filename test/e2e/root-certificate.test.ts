// Chromium trusts what an NSS database in its home folder says, as on a user's Linux desktop.
// Features: ui
import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { promisify } from "node:util";
import { createJoinToken, getRootStatus, listCertificates } from "@pi-controller/access/contract";
import { DAY_MS } from "@pi-controller/schema";
import { createRoot, rootIssuer } from "@pi-controller/trust";
import { certificateMesh, startCertified } from "@pi-controller/trust/certificates-testing";
import { newKeyPair } from "@pi-controller/trust/testing";
import { buildCertificate } from "@pi-controller/trust/x509";
import type { Browser } from "playwright-core";
import { afterAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { homeTrusting, launchBrowser, logInOn } from "../support/browser.ts";
import { startMesh } from "../support/meshes.ts";
import { installPackedCli } from "../support/packed-cli.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf } from "../support/pins.ts";
import { PATIENCE_MS } from "../support/wait.ts";

/** The browser reaches all of these on loopback. */
const HOSTS = ["pi-a.local", "pi-b.local", "bank.example", "203.0.113.7", "192.168.1.20"];

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Starts a browser whose user has installed this root, and no other. */
function browserTrusting(root: string): Promise<Browser> {
  const home = homeTrusting(cleanup, [root]);
  const addresses = Object.fromEntries(HOSTS.map((host) => [host, "127.0.0.1"]));
  return launchBrowser(cleanup, undefined, { addresses, home });
}

/** Loads a URL over a new connection. @returns `OK`, or Chromium's error */
async function visit(browser: Browser, url: string): Promise<string> {
  const page = await browser.newPage();
  try {
    await page.goto(url);
    return "OK";
  } catch (error) {
    return /ERR_\w+/.exec(String(error))?.[0] ?? String(error);
  } finally {
    await page.close();
  }
}

const urlOf = ({ name, url }: PeerProcess, path = "/healthz") =>
  `https://${name}.local:${new URL(url).port}${path}`;
const rootOf = async ({ url }: PeerProcess) => (await fetch(`${url}/root.pem`)).text();

describe.skipIf(skipWithout(capabilities.browser) || skipWithout(capabilities.browserTrust))(
  "a mesh's root",
  () => {
    it("is refused by Chromium for public names and addresses", async () => {
      const nowMs = Date.now();
      const { certificatePem, privateKeyPkcs8 } = await createRoot("home", nowMs);
      const issuer = rootIssuer(
        { rootCertificate: certificatePem, rootReplacement: undefined },
        { rootKey: privateKeyPkcs8, seed: new Uint8Array() },
      );
      const browser = await browserTrusting(certificatePem);
      const visitAs = async (host: string, kind: "dnsNames" | "ipAddresses") => {
        const { privateKey, publicKey: subjectKey } = newKeyPair();
        const names = { dnsNames: [], ipAddresses: [], [kind]: [host] };
        const life = { notBeforeMs: nowMs - DAY_MS, notAfterMs: nowMs + DAY_MS };
        const cert = await buildCertificate(
          { commonName: "site", subjectKey, usage: "server", names, ...life },
          issuer,
        );
        const key = privateKey.export({ type: "pkcs8", format: "pem" });
        const server = createServer({ cert, key }, (_, response) => response.end("hello"));
        await once(server.listen(0, "127.0.0.1"), "listening");
        cleanup.add(() => void server.close());
        return visit(browser, `https://${host}:${(server.address() as AddressInfo).port}/`);
      };
      expect(await visitAs("pi-a.local", "dnsNames")).toBe("OK");
      expect(await visitAs("bank.example", "dnsNames")).toMatch(/^ERR_CERT_/);
      expect(await visitAs("203.0.113.7", "ipAddresses")).toMatch(/^ERR_CERT_/);
      await browser.close();
    });

    it("is accepted by Chromium above a node's CA with a full list of exclusions", async () => {
      const mesh = await certificateMesh(Date.now());
      const { certificates } = await startCertified(mesh, "pi-a", ["192.168.1.20", "fd00::20", "fd7a::7"]);
      const server = createServer(certificates.secureContext(), (_, response) => response.end("hello"));
      await once(server.listen(0, "127.0.0.1"), "listening");
      cleanup.add(() => void server.close());
      const browser = await browserTrusting(mesh.rootPem);
      for (const host of ["pi-a.local", "192.168.1.20"]) {
        expect(await visit(browser, `https://${host}:${(server.address() as AddressInfo).port}/`)).toBe("OK");
      }
      await browser.close();
    });

    it("certifies a node from a join token when an admin confirms anything", async () => {
      const [first] = await startMesh(cleanup, 2);
      const client = clientOf(first);
      const waiting = async () => (await client.call(listCertificates, {})).waiting;
      await expect.poll(waiting).toHaveLength(1);
      await client.call(createJoinToken, { expiresInHours: 1, uses: 1, password: first.access.password });
      await expect.poll(waiting).toEqual([]);
    });

    it("is replaced while a browser and pictl stay logged in", { timeout: 300_000 }, async () => {
      const peers = await startMesh(cleanup, 2);
      const [first] = peers;
      const { password, userName } = first.access;
      const visitAll = (browser: Browser) => Promise.all(peers.map((peer) => visit(browser, urlOf(peer))));
      const progress = async () =>
        (await clientOf(first).call(getRootStatus, {})).replacement?.nodes.map((node) => node.verifiesWith);
      const oldRoot = await rootOf(first);

      const directory = cleanup.temporaryDirectory();
      const launcher = await installPackedCli(directory);
      const [inUse, unused] = [join(directory, "in-use.json"), join(directory, "unused.json")];
      const pictl = async (config: string, ...args: string[]) => {
        const env = { ...process.env, PICTL_CONFIG: config, PICTL_PASSWORD: password };
        return (await promisify(execFile)(launcher, args, { env })).stdout;
      };
      const rootsIn = (config: string) =>
        (JSON.parse(readFileSync(config, "utf8")) as { contexts: { home: { rootCertificate: string } } })
          .contexts.home.rootCertificate;
      const { fingerprint256 } = new X509Certificate(oldRoot);
      await pictl(
        inUse,
        "login",
        first.url.replace("http:", "https:"),
        "--user",
        userName,
        "--fingerprint",
        fingerprint256,
      );
      copyFileSync(inUse, unused);

      const withOld = await browserTrusting(oldRoot);
      const page = await withOld.newPage();
      page.setDefaultTimeout(PATIENCE_MS);
      await page.goto(urlOf(first, "/security/certificates"));
      await logInOn(page, first.access);
      await pictl(inUse, "security", "root-certificate", "replace", "--yes");
      await pictl(inUse, "security", "root-certificate", "cancel", "--yes");
      expect(await rootOf(first)).toBe(oldRoot);
      expect(await pictl(inUse, "security", "certificates", "certify")).toContain("No node is waiting");
      expect(await visitAll(withOld)).toEqual(["OK", "OK"]);
      copyFileSync(unused, inUse);
      await page.reload();
      await page.getByRole("button", { name: "Replace root certificate" }).click();
      await page
        .getByRole("dialog")
        .getByRole("textbox", { name: /password/i })
        .fill(password);
      await page.getByRole("button", { name: "Start replacement" }).click();
      await expect.poll(progress).toEqual(["both", "both"]);
      await page.reload();
      await page.getByRole("button", { name: "Finish replacement" }).waitFor();

      const newRoot = await rootOf(first);
      const withNew = await browserTrusting(newRoot);
      expect([await visitAll(withOld), await visitAll(withNew)].flat()).toEqual(["OK", "OK", "OK", "OK"]);
      expect(await pictl(inUse, "security", "root-certificate", "get")).toMatch(
        /pi-a +both roots\npi-b +both roots/,
      );
      expect(rootsIn(inUse)).toBe(newRoot + oldRoot);

      await pictl(inUse, "security", "root-certificate", "finish", "--yes");
      await expect.poll(progress).toEqual(["new", "new"]);
      expect(await visitAll(withNew)).toEqual(["OK", "OK"]);
      expect(await visitAll(withOld)).toEqual(["ERR_CERT_AUTHORITY_INVALID", "ERR_CERT_AUTHORITY_INVALID"]);
      for (const config of [inUse, unused]) {
        expect(await pictl(config, "events", "list")).toContain("security.root.replaced");
        expect(rootsIn(config)).toBe(newRoot);
      }

      // The same user, after installing the new root.
      const session = await withNew.newContext({ storageState: await page.context().storageState() });
      const later = await session.newPage();
      await later.goto(urlOf(first, "/security/certificates"));
      await later.getByText("Remove the old root").waitFor({ timeout: PATIENCE_MS });
    });
  },
);
