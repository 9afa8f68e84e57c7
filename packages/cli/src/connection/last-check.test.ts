import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { clearLocation } from "@pi-controller/client/routes";
import { memberStatus } from "@pi-controller/client/testing";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { expect, it, onTestFinished } from "vitest";
import { type Context, readSettings, writeSettings } from "./contexts.ts";
import { CHECK_EVERY_MS } from "./last-check.ts";
import { withMesh } from "./mesh-session.ts";

const authority = await outsideAuthority();
const newCertificate = (issuer = authority) => issuer.issue(["pi.local"], { ipAddresses: ["127.0.0.1"] });

/** @param nodes the mesh's, to which it adds itself */
async function startNode(nodes: object[]) {
  const seen: string[] = [];
  const answer = { status: 204 };
  const server = createServer(await newCertificate(), ({ url }, response) => {
    const isStatus = url === "/api/v2/session";
    seen.push(isStatus ? "status" : "change");
    if (isStatus) response.end(JSON.stringify({ ...memberStatus, nodes }));
    // The connection ends with the command, as it does when pictl exits.
    else response.writeHead(answer.status, { connection: "close" }).end();
  }).on("secureConnection", () => seen.push("handshake"));
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  nodes.push({ id: memberStatus.node, name: `pi-${nodes.length}`, state: "alive", apiUrls: [url] });
  return { answer, seen, server, url };
}

/** A login to a mesh of two that has run one command. */
async function usedLogin() {
  const nodes: object[] = [];
  const [first, second] = [await startNode(nodes), await startNode(nodes)];
  const directory = mkdtempSync(join(tmpdir(), "pictl-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "config.json");
  const initial = {
    urls: [first.url],
    rootCertificate: authority.root,
    userName: "ada",
    token: "t",
    tokenExpiresAt: "",
  };
  const edit = async (changes: (saved: Context) => Partial<Context>) => {
    const saved = (await readSettings(file)).contexts["home"] ?? initial;
    await writeSettings(file, { current: "home", contexts: { home: { ...saved, ...changes(saved) } } });
  };
  const command = async () => {
    first.seen.length = 0;
    await withMesh(
      { PICTL_CONFIG: file },
      undefined,
      async (mesh) => (await mesh.client()).call(clearLocation, {}),
      { staysOnNode: true },
    );
  };
  await edit(() => ({}));
  await command();
  return { command, edit, first, second };
}

type Login = Awaited<ReturnType<typeof usedLogin>>;

function moveCheck({ edit }: Login, byMs: number): Promise<void> {
  return edit(({ lastCheck }) => ({ lastCheck: lastCheck && { ...lastCheck, atMs: lastCheck.atMs + byMs } }));
}

it("a command that follows another makes one connection and one request", async () => {
  const { command, first } = await usedLogin();
  await command();
  expect(first.seen).toEqual(["handshake", "change"]);
});

it.each<[string, (login: Login) => unknown]>([
  ["the last check is old", (login) => moveCheck(login, -CHECK_EVERY_MS - 1)],
  ["the clock was set back", (login) => moveCheck(login, CHECK_EVERY_MS)],
  [
    "the node has a new certificate",
    async ({ first }) => first.server.setSecureContext(await newCertificate()),
  ],
  ["the login knows only one node", ({ edit }) => edit(() => ({ nodeNames: ["pi-0"] }))],
  ["the root is being replaced", ({ edit }) => edit(() => ({ rootCertificate: authority.root.repeat(2) }))],
])("a command asks for the status if %s", async (_when, change) => {
  const login = await usedLogin();
  await change(login);
  await login.command();
  expect(login.first.seen).toContain("status");
});

it("a command asks for the status if the node refused the last one's login", async () => {
  const { command, first } = await usedLogin();
  first.answer.status = 401;
  await expect(command()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  first.answer.status = 204;
  await command();
  expect(first.seen).toContain("status");
});

it.each<[string, (node: Login["first"]) => unknown]>([
  ["is down", ({ server }) => server.close()],
  [
    "has joined another mesh",
    async ({ server }) => server.setSecureContext(await newCertificate(await outsideAuthority())),
  ],
  // It lets the second attempt fail at once, so that the test need not wait for that timeout too.
  ["hangs", ({ server }) => server.removeAllListeners("connection").once("connection", () => server.close())],
])("a change goes only to another node if the one that was just checked %s", async (_fault, breakNode) => {
  const { command, first, second } = await usedLogin();
  await breakNode(first);
  await command();
  expect([first, second].map(({ seen }) => seen.includes("change"))).toEqual([false, true]);
});
