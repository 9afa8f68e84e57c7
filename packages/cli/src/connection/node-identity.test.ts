import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { createClient } from "@pi-controller/client";
import { memberStatus } from "@pi-controller/client/testing";
import { outsideAuthority } from "@pi-controller/trust/own-certificates-testing";
import { expect, it, onTestFinished } from "vitest";
import { transportOf } from "./transport.ts";

const [mesh, otherMesh] = [await outsideAuthority(), await outsideAuthority()];

const [ownKey = "", otherKey = ""] = [mesh, otherMesh].map(({ intermediate }) =>
  new X509Certificate(intermediate).publicKey.export({ type: "spki", format: "der" }).toString("base64"),
);

/** By default, a server that was found by mDNS, and whose certificate does not cover its address. */
async function startServer({ authority = mesh, coversAddress = false, isSaved = false } = {}) {
  const certificate = await authority.issue(["pi-a.local"], {
    ipAddresses: coversAddress ? ["127.0.0.1"] : [],
  });
  const seen = { connections: 0, requests: 0 };
  const server = createServer(certificate, (_request, response) => {
    seen.requests++;
    response.end(JSON.stringify(memberStatus));
  }).on("connection", () => seen.connections++);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const baseUrl = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const askKnowing = (...issuerKeys: string[]) =>
    createClient({
      baseUrl,
      ...transportOf(
        { rootCertificate: mesh.root, issuerKeys, urls: isSaved ? [baseUrl] : [] },
        undefined,
        true,
      ),
    }).session.status();
  return { askKnowing, seen };
}

it("reuses a connection to a node that was verified by its key", async () => {
  const { askKnowing, seen } = await startServer();
  await askKnowing("malformed", ownKey);
  await askKnowing(ownKey, "malformed");
  expect(seen).toEqual({ connections: 1, requests: 2 });
});

it("accepts a node with an unknown key at a saved address that its certificate covers", async () => {
  const { askKnowing } = await startServer({ coversAddress: true, isSaved: true });
  expect(await askKnowing(otherKey)).toMatchObject({ state: "member" });
});

it.each([
  ["a former member at a member's address", { isSaved: true }],
  ["a former member that announces its own old address", { coversAddress: true }],
  ["a node under another root", { authority: otherMesh }],
])("sends nothing to %s", async (_who, server) => {
  const { askKnowing, seen } = await startServer(server);
  await expect(askKnowing(otherKey)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  expect(seen.requests).toBe(0);
});

it("stops using the connection to a node that is no longer a member", async () => {
  const { askKnowing } = await startServer();
  await askKnowing(ownKey, otherKey);
  await expect(askKnowing(otherKey)).rejects.toMatchObject({ code: "UNAVAILABLE" });
});
