import { describe, expect, it } from "vitest";
import { inStopOrder, servicesToRepair, withNetworkUsers } from "./container-status.ts";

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

describe("servicesToRepair", () => {
  const installation = { imageIds: { seed: "", db: "", web: "" }, permanentServices: ["db"] };
  const seed = { id: "1", service: "seed", state: "exited" } as const;
  const web = { id: "2", service: "web", state: "running" } as const;

  it("leaves out a finished one-off service", () => {
    expect(servicesToRepair([seed, web], installation)).toEqual(["db", "web"]);
  });

  it("starts the whole app if nothing runs", () => {
    expect(servicesToRepair([seed], installation)).toBeUndefined();
  });

  it("starts the whole app if a container has lost the network that it shared", () => {
    expect(servicesToRepair([{ ...web, networks: ["container:3"] }], installation)).toBeUndefined();
  });
});
