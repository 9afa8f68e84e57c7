import { pageLinkSchema } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { nodeId } from "../testing/samples.ts";
import { startApi } from "../testing/start-api.ts";
import { cookieNames } from "./cookies.ts";
import { PageLinks } from "./page-links.ts";

const KEY = "k".repeat(32);

async function startWithLink(path: string) {
  const { security, url } = await startApi();
  const cookie = `${cookieNames(nodeId(0), false).session}=${security.openSession("ada").secret}`;
  const response = await fetch(`${url}/api/v2/session/link`, {
    method: "POST",
    headers: { cookie, "content-type": "application/json", "x-page-key": KEY },
    body: JSON.stringify({ path }),
  });
  const link = url + pageLinkSchema.parse(await response.json()).path;
  return { link, headers: { cookie }, presentedKey: () => security.presented.at(-1)?.pageKey };
}

describe("a page's link", () => {
  it.each(["/api/v2/nodes", "/api/v2/nodes?state=alive"])(
    "stands in for the page key at %s",
    async (path) => {
      const { headers, link, presentedKey } = await startWithLink(path);
      expect([(await fetch(link, { headers })).status, presentedKey()]).toEqual([200, KEY]);
    },
  );

  it("is refused without the cookie", async () => {
    const { link } = await startWithLink("/api/v2/nodes");
    expect((await fetch(link)).status).toBe(401);
  });

  it.each([
    ["GET", "users"],
    ["POST", "nodes"],
  ])("to the nodes does not count for %s %s", async (method, resource) => {
    const { headers, link, presentedKey } = await startWithLink("/api/v2/nodes");
    await fetch(link.replace("nodes", resource), { method, headers });
    expect(presentedKey()).toBeUndefined();
  });

  it("expires after a minute", () => {
    let nowMs = 0;
    const links = new PageLinks({ monotonic: () => nowMs });
    const link = links.create("/api/v2/nodes", KEY);
    nowMs = 60_000;
    expect(links.find(link)).toBeUndefined();
  });
});
