import { describe, expect, it } from "vitest";
import { inStopOrder, withNetworkUsers } from "./container-status.ts";

describe("the order of stopping", () => {
  const db = { service: "db", dependencies: [] };
  const web = { service: "web", dependencies: ["db"] };

  it("puts a database after its clients", () => {
    expect(inStopOrder([db, web])).toEqual([[web], [db]]);
  });

  it("stops a cycle all at once", () => {
    expect(inStopOrder([{ ...db, dependencies: ["web"] }, web])).toHaveLength(1);
  });
});

it("restarts a VPN's clients with it, but not the VPN with a client", () => {
  const all = Object.entries({ vpn: "wiki_default", client: "container:vpn", db: "wiki_default" }).map(
    ([Id, NetworkMode]) => ({ Id, HostConfig: { NetworkMode } }),
  );
  expect(withNetworkUsers(["vpn"], all)).toEqual(["vpn", "client"]);
  expect(withNetworkUsers(["client"], all)).toEqual(["client"]);
});
