import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { ROOT_PEM } from "../testing/security-samples.ts";
import { startApi } from "../testing/start-api.ts";

describe("the root certificate", () => {
  it.each(["/api/v2/certificates/root", "/root.pem"])("is public at %s, as PEM", async (path) => {
    const { url } = await startApi();
    const response = await fetch(url + path);
    expect(response.headers.get("content-type")).toBe("application/x-pem-file");
    expect(await response.text()).toBe(ROOT_PEM);
  });

  it("is served at /root.crt as DER, for phones", async () => {
    const { url } = await startApi();
    const response = await fetch(`${url}/root.crt`);
    expect(response.headers.get("content-type")).toBe("application/x-x509-ca-cert");
    const found = new X509Certificate(Buffer.from(await response.arrayBuffer()));
    expect(found.fingerprint256).toBe(new X509Certificate(ROOT_PEM).fingerprint256);
  });
});

describe("an MCP client's request", () => {
  it("reaches the endpoint with a final slash", async () => {
    expect((await fetch(`${(await startApi()).url}/mcp/`, { method: "POST" })).status).toBe(401);
  });

  it.each([
    ["POST", "/register"],
    ["GET", "/.well-known/oauth-protected-resource/mcp"],
  ])("%s %s is told that there is no OAuth", async (method, path) => {
    const response = await fetch((await startApi()).url + path, { method });
    expect(response.status).toBe(404);
    expect(await response.text()).toContain("no OAuth");
  });
});
