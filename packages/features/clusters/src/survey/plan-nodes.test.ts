import type { HostFacts } from "@pi-controller/hosts";
import { describe, expect, it } from "vitest";
import { candidates, NOW_MS, pi } from "../testing/facts.fixture.ts";
import { clusterRecord } from "../testing/members.fixture.ts";
import { chooseRanges, remarksOnRanges } from "./address-ranges.ts";
import { chooseRoles } from "./choose-roles.ts";
import { medianTime, type PlanNodesOptions, planNodes } from "./plan-nodes.ts";

const options: PlanNodesOptions = { ...clusterRecord({ datastore: "sqlite" }), nowMs: NOW_MS, use: "create" };

/** The findings on a single server, as `kind: message`. */
function found(facts: HostFacts, changes: Partial<PlanNodesOptions> = {}): string[] {
  const nodes = candidates("a", () => facts);
  return planNodes(nodes, chooseRoles(nodes).roles, { ...options, ...changes })
    .flatMap(({ findings }) => findings)
    .map(({ kind, message }) => `${kind}: ${message}`);
}

/** A Pi whose `eth0` has this address, as `10.42.0.5/24`. */
function piAt(cidr: string): HostFacts {
  const [address = "", length] = cidr.split("/");
  return pi({ addresses: [{ interface: "eth0", address, prefixLength: Number(length), isWireless: false }] });
}

describe("a web server on a node", () => {
  const facts = pi({ busyPorts: [{ port: 443, program: "nginx" }] });

  it.each(["create", "join", "restore"] as const)("is reported as a problem in a %s plan", (use) => {
    expect(found(facts, { use })).toEqual(["problem: Traefik takes over port 443, which is used by nginx"]);
  });

  it.each(["traefik", "servicelb"] as const)("is not a problem if %s is disabled", (component) => {
    expect(found(facts, { disable: [component] })).toEqual([]);
  });
});

describe("address ranges", () => {
  it.each([
    ["192.168.1.20/24", {}, "10.42.0.0/16", "10.43.0.0/16"],
    ["10.42.7.20/24", {}, "10.44.0.0/16", "10.43.0.0/16"],
    ["10.41.0.20/14", {}, "10.44.0.0/16", "10.45.0.0/16"],
    ["10.0.0.20/8", {}, "172.31.0.0/16", "172.30.0.0/16"],
    ["10.43.0.20/24", { podCidr: "10.44.0.0/16" }, "10.44.0.0/16", "10.45.0.0/16"],
    ["10.42.0.20/24", { serviceCidr: "10.44.128.0/20" }, "10.45.0.0/16", "10.44.128.0/20"],
  ])("are chosen to avoid %s and %j", (lan, wanted, podCidr, serviceCidr) => {
    expect(chooseRanges(wanted, [pi(), piAt(lan)])).toEqual({ podCidr, serviceCidr });
  });

  it("are mentioned in the plan only if a default had to change", () => {
    const chosen = { podCidr: "10.44.0.0/16", serviceCidr: "10.43.0.0/16" };
    expect(remarksOnRanges({}, chosen)).toEqual([expect.stringContaining("pod range is 10.44.0.0/16")]);
    expect(remarksOnRanges({ podCidr: chosen.podCidr }, chosen)).toEqual([]);
  });

  it.each(["create", "join"] as const)("are a problem in a %s plan if they overlap the LAN", (use) => {
    expect(found(piAt("10.43.0.20/24"), { use })).toEqual([
      "problem: The service range 10.43.0.0/16 overlaps its network 10.43.0.20/24 on eth0",
    ]);
    expect(found(piAt("10.0.0.20/8"), { use })).toHaveLength(2);
    expect(found(piAt("10.41.255.254/16"), { use })).toEqual([]);
  });

  it("are a problem if they overlap each other", () => {
    expect(found(pi(), { network: { ...options.network, podCidr: "10.40.0.0/13" } })).toEqual([
      "problem: The pod range 10.40.0.0/13 overlaps the service range 10.43.0.0/16",
    ]);
  });

  it.each([
    [{ podCidr: "10.50.0.0/30" }, "The pod range 10.50.0.0/30 is smaller than the /24 that each node needs"],
    [{ podCidr: "127.0.0.0/16" }, "The pod range 127.0.0.0/16 contains reserved addresses"],
    [{ serviceCidr: "169.254.8.0/24" }, "The service range 169.254.8.0/24 contains reserved addresses"],
  ])("are a problem if set to %j", (range, message) => {
    expect(found(pi(), { network: { ...options.network, ...range } })).toEqual([`problem: ${message}`]);
  });

  it("block a restore only if they contain the node's own address", () => {
    expect(found(piAt("10.42.0.20/24"), { use: "restore" })).toEqual([expect.stringMatching(/^problem/)]);
    expect(found(piAt("10.0.0.20/8"), { use: "restore" }).join()).toMatch(/^warning.*,warning/);
  });
});

describe("Kubernetes node names", () => {
  it("are distinct for two machines with the same name", () => {
    const twins = candidates("ab", () => pi()).map((it) => ({ ...it, name: "raspberrypi" }));
    const { roles } = chooseRoles(twins);
    const planned = planNodes(twins, roles, options);
    expect(planned.map(({ kubeName }) => kubeName)).toEqual(["raspberrypi", "raspberrypi-e-b-0000"]);
    expect(planned[1]?.findings).toMatchObject([{ kind: "repair" }]);
    const third = planNodes(twins.slice(0, 1), roles, {
      ...options,
      takenKubeNames: new Set(["raspberrypi"]),
    });
    expect(third[0]?.kubeName).toBe("raspberrypi-e-a-0000");
  });
});

describe("medianTime", () => {
  it("returns the median of the clocks, ignoring those earlier than the build", () => {
    const built = NOW_MS - 86_400_000;
    expect(medianTime([0, NOW_MS, NOW_MS + 10], built)).toBe(NOW_MS);
    expect(medianTime([NOW_MS, NOW_MS + 5, NOW_MS + 9e9], built)).toBe(NOW_MS + 5);
    expect(medianTime([0, 5_000], built)).toBeUndefined();
  });
});

describe("a node at another site", () => {
  const problemsOf = (sites: readonly string[], changes: Partial<PlanNodesOptions> = {}) => {
    const nodes = candidates("abc".slice(0, sites.length), () => pi()).map((it, index) => ({
      ...it,
      site: sites[index] ?? "",
    }));
    return planNodes(nodes, chooseRoles(nodes).roles, { ...options, ...changes }).map(
      ({ findings }) => findings.find(({ kind }) => kind === "problem")?.message.split(":")[0],
    );
  };

  it("cannot be in a new cluster with the others", () => {
    const problem = "It is at site cabin, but the cluster is at the default site";
    expect(problemsOf(["cabin", "", ""])).toEqual([problem, undefined, undefined]);
  });

  it("cannot join a cluster", () => {
    const problem = "It is at the default site, but the cluster is at site cabin";
    expect(problemsOf([""], { use: "join", site: "cabin" })).toEqual([problem]);
  });

  it("can have a cluster of its own", () => {
    expect(problemsOf(["cabin"])).toEqual([undefined]);
  });
});
