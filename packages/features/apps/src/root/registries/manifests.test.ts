import { hash } from "node:crypto";
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, expect, it, onTestFinished } from "vitest";
import { findDigest, readDetails } from "./manifests.ts";
import { RepositoryClient } from "./repository-client.ts";

const { signal } = new AbortController();
const digestOf = (text: string): string => `sha256:${hash("sha256", text)}`;

async function serve(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function clientOf(listener: RequestListener): Promise<RepositoryClient> {
  const settings = { isMirror: false, isInsecure: true, authorities: [], login: "anna:secret", proxies: {} };
  const client = new RepositoryClient({ ...settings, url: await serve(listener) }, "note");
  onTestFinished(() => client.close());
  return client;
}

// What Debian's registry can show is in the system tests.
describe("reading manifests", () => {
  it("computes the digest if the registry states none", async () => {
    const client = await clientOf((_, response) => response.end('{"schemaVersion":2}'));
    expect(await findDigest(client, "1", signal)).toBe(digestOf('{"schemaVersion":2}'));
  });

  it("does not mistake a rate limit for a missing image", async () => {
    const client = await clientOf((_, response) => response.writeHead(429).end());
    await expect(findDigest(client, "1", signal)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("sends no password to the server that a registry redirects to", async () => {
    const storage = await serve(({ headers }, response) =>
      response.end(headers.authorization ?? "anonymous"),
    );
    const client = await clientOf(({ headers }, response) =>
      response
        .writeHead(headers.authorization ? 307 : 401, headers.authorization ? { location: storage } : {})
        .end(),
    );
    expect(String((await client.read("GET", "blobs/1", signal)).body)).toBe("anonymous");
  });

  it("does not list attestations as platforms", async () => {
    const digest = digestOf("");
    const manifests = [
      { digest, platform: { os: "linux", architecture: "arm", variant: "v7" } },
      { digest, platform: { os: "unknown", architecture: "unknown" } },
    ];
    const client = await clientOf((_, response) => response.end(JSON.stringify({ manifests })));
    expect(await readDetails(client, { digest, platform: "linux/arm64" }, signal)).toEqual({
      digest,
      platforms: ["linux/arm/v7"],
    });
  });
});
