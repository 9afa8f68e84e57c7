import { describe, expect, it } from "vitest";
import {
  type ComposeConfig,
  changesNetworks,
  createOverride,
  networksWithoutSubnet,
  type Override,
} from "./override.ts";

function overrideOf(services: ComposeConfig["services"], imageVolumes: readonly string[] = []): Override {
  return createOverride({
    app: "wiki",
    config: { services, volumes: { own: { name: "wiki_own" }, shared: { name: "shared", external: true } } },
    images: { web: { id: "sha256:1", volumes: imageVolumes } },
    subnets: {},
    web: { service: "web", port: 80, scheme: "http", loopbackPort: 20_080 },
  });
}

describe("the override", () => {
  it("turns an image's volume into a named one", () => {
    expect(overrideOf({ web: {} }, ["/data"]).volumes).toEqual([
      "wiki_own",
      expect.stringMatching(/^wiki_web-/),
    ]);
  });

  it.each([
    ["a mount covers it", { volumes: [{ type: "bind", source: "/srv", target: "/data" }] }],
    ["a tmpfs covers it", { tmpfs: ["/data:size=1m"] }],
    ["volumes are inherited", { volumes_from: ["db"] }],
    ["there are several replicas", { deploy: { replicas: 2 } }],
  ])("leaves an image's volume alone if %s", (_case, web) => {
    expect(overrideOf({ web }, ["/data/"]).volumes).toEqual(["wiki_own"]);
  });

  it.each([{ driver: "journald" }, { options: { "max-size": "1g" } }])(
    "keeps the user's logging %j",
    (logging) => {
      expect(overrideOf({ web: { logging } }).file.services.web).toHaveProperty("logging", undefined);
    },
  );

  it("counts an earlier project's volume as the app's data, and does not label it", () => {
    const config = { services: {}, volumes: { old: { name: "wiki_old" }, new: { name: "wiki_new" } } };
    const input = { app: "wiki", config, images: {}, subnets: {}, web: null };
    const { file, volumes } = createOverride({ ...input, otherVolumes: ["wiki_old"] });
    expect(volumes).toEqual(["wiki_old", "wiki_new"]);
    expect(file.volumes).toEqual({ old: {}, new: { labels: expect.any(Object) } });
  });

  it("publishes the web port on the service whose network the web service shares", () => {
    const { services } = overrideOf({ vpn: {}, web: { network_mode: "service:vpn" } }).file;
    expect(services).toMatchObject({ vpn: { ports: ["127.0.0.1:20080:80"] }, web: { ports: undefined } });
  });

  it("uses the service's own port on the host's network", () => {
    expect(overrideOf({ web: { network_mode: "host" } }).upstreamPort).toBe(80);
  });

  it("chooses subnets only for the app's own bridges that have none", () => {
    const networks = {
      default: { name: "wiki_default" },
      fixed: { name: "fixed", ipam: { config: [{ subnet: "10.1.0.0/24" }] } },
      lan: { name: "lan", driver: "macvlan" },
      proxy: { name: "proxy", external: true },
    };
    expect(networksWithoutSubnet({ services: {}, networks })).toEqual(["wiki_default"]);
  });
});

describe("settings whose change Compose overlooks", () => {
  const fileOf = (config: Partial<ComposeConfig>, variables = ""): Override["file"] =>
    createOverride({
      app: "wiki",
      config: { services: {}, ...config },
      images: {},
      subnets: {},
      variables,
      web: null,
    }).file;

  it("change only the service that uses an inline config", () => {
    const services = { db: {}, web: { configs: [{ source: "site" }] } };
    const [before, after] = ["old", "new"].map(
      (content) => fileOf({ services, configs: { site: { content } } }).services,
    );
    expect(after?.web).not.toEqual(before?.web);
    expect(after?.db).toEqual(before?.db);
  });

  it("change a service whose secret comes from a variable", () => {
    const config = {
      services: { db: { secrets: [{ source: "key" }] } },
      secrets: { key: { environment: "KEY" } },
    };
    expect(fileOf(config, "KEY=new")).not.toEqual(fileOf(config, "KEY=old"));
  });

  const dns = { name: "wiki_dns", ipam: { config: [{ subnet: "10.1.0.0/24" }] } };

  it.each([
    ["gets another subnet", { dns: { ...dns, ipam: { config: [{ subnet: "10.2.0.0/24" }] } } }, true],
    ["is renamed", { other: { ...dns, name: "wiki_other" } }, true],
    ["is joined by a second one", { dns, other: { name: "wiki_other" } }, false],
  ])("decide whether to create the networks again if one %s", (_case, networks, expected) => {
    expect(changesNetworks(fileOf({ networks: { dns } }), fileOf({ networks }))).toBe(expected);
  });
});
