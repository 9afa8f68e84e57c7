import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { nodeId } from "../testing/samples.ts";
import { PASSWORD } from "../testing/security-samples.ts";
import { asUser, startApi } from "../testing/start-api.ts";
import { authority, overTls, protocols } from "../testing/tls-clients.ts";
import { cookieNames } from "./cookies.ts";

const { cert, key } = await authority.issue(["client"]);
const client = { cert, key };

describe.each(protocols)("with %s over TLS", (_name, send) => {
  it("the session cookie is Secure and has the __Host- prefix", async () => {
    const { url } = await startApi(overTls);
    expect(url).toMatch(/^https:/);
    const login = await send(`${url}/api/v2/session`, {
      method: "POST",
      body: { userName: "ada", password: PASSWORD },
      headers: { origin: url, "sec-fetch-site": "same-origin" },
    });
    expect(login.status).toBe(200);
    const [header = ""] = login.headers["set-cookie"] ?? [];
    expect(header).toMatch(
      new RegExp(`^__Host-session-${nodeId(0).slice(-8)}=[^;]+; Path=/; HttpOnly; Secure; SameSite=Strict$`),
    );
    const [cookie = ""] = header.split(";");
    expect((await send(`${url}/api/v2/nodes`, { headers: { cookie } })).status).toBe(200);
    const unprefixed = cookie.replace("__Host-", "");
    expect((await send(`${url}/api/v2/nodes`, { headers: { cookie: unprefixed } })).status).toBe(401);
  });

  it("a client certificate identifies the caller by its fingerprint", async () => {
    const { url, security } = await startApi(overTls);
    const asked = await send(`${url}/api/v2/session`, { tls: client });
    expect(JSON.parse(asked.text)).toMatchObject({ principal: { via: "client-certificate" } });
    const fingerprint = new X509Certificate(client.cert).fingerprint256.replaceAll(":", "").toLowerCase();
    expect(security.presented.at(-1)).toEqual({
      clientCertificate: fingerprint,
      clientCertificateDer: new X509Certificate(client.cert).raw,
    });
    expect((await send(`${url}/api/v2/nodes`)).status).toBe(401);
  });

  it("a session or token takes precedence over a client certificate", async () => {
    const { url, security } = await startApi(overTls);
    const cookie = `${cookieNames(nodeId(0), true).session}=${security.openSession("mona").secret}`;
    for (const headers of [{ cookie }, asUser("mona")]) {
      const asked = await send(`${url}/api/v2/session`, { tls: client, headers });
      expect(JSON.parse(asked.text)).toMatchObject({ principal: { userName: "mona" } });
      expect(Object.keys(security.presented.at(-1) ?? {})).toHaveLength(1);
    }
  });

  it("an OIDC login uses an https redirect URI", async () => {
    const { url } = await startApi(overTls);
    const { headers } = await send(`${url}/api/v2/oidc/login`);
    expect(new URL(headers.location ?? "").searchParams.get("redirect_uri")).toBe(
      `${url}/api/v1/oidc/callback`,
    );
    expect(headers["set-cookie"]?.[0]).toMatch(/^__Host-oidc-.*; Secure; SameSite=Lax/);
  });
});
