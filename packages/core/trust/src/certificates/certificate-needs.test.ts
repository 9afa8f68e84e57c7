import { silentLogger } from "@pi-controller/runtime";
import { DAY_MS, HOUR_MS } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  type Certified,
  certificateMesh,
  opensslVerify,
  START_MS,
  startCertified,
} from "../testing/certificates.ts";
import { certificateNeed, certificateNeedWatch, nodesToCertify } from "./certificate-needs.ts";

async function setUp() {
  const mesh = await certificateMesh();
  const { clock } = mesh;
  const door = await startCertified(mesh, "door", ["192.168.1.20"]);
  const reports: string[] = [];
  const watch = certificateNeedWatch({
    clock,
    logger: silentLogger,
    need: () =>
      certificateNeed(door.certificates.served(), door.names.certificateNames().ipAddresses, clock.now()),
    onNeeded: ({ kind }) => reports.push(kind),
  });
  await watch.start(new AbortController().signal);
  onTestFinished(() => watch.stop());
  return {
    mesh,
    door,
    reports,
    move: async ({ certificates, names }: Certified, ...addresses: string[]) => {
      names.rename(names.nodeName(), addresses);
      // One check notices the addresses, and the next finds that they have settled.
      for (let check = 0; check < 2; check++) {
        await clock.advance(HOUR_MS);
        await certificates.settled();
      }
    },
    certify: async () => {
      await mesh.signCertificates(mesh.authorityKey);
      await door.certificates.settled();
    },
    verify: (...options: string[]) =>
      opensslVerify(door.certificates.secureContext().cert, mesh.rootPem, clock.now(), options),
  };
}

describe("a node behind a new router", () => {
  it("is trusted by name without an admin", async () => {
    const { door, move, verify } = await setUp();
    await move(door, "10.0.0.5");
    await door.certificates.renew();
    for (const name of ["door.local", "pi-controller.local"])
      expect(verify("-verify_hostname", name)).toBe("OK");
  });

  it("reports each new address once", async () => {
    const { certify, door, mesh, move, reports } = await setUp();
    await move(door, "10.0.0.5");
    await certify();
    await mesh.clock.advance(HOUR_MS);
    expect(reports).toEqual(["address"]);
    await move(door, "10.0.0.6");
    expect(reports).toEqual(["address", "address"]);
  });

  it("reports neither a public address nor a new IPv6 prefix", async () => {
    const { door, move, reports } = await setUp();
    await move(door, "192.168.1.20", "203.0.113.7", "fd11::20");
    expect(reports).toEqual([]);
  });

  it("gets another node's former address once that node has given it up", async () => {
    const { certify, door, mesh, move, verify } = await setUp();
    const gate = await startCertified(mesh, "gate", ["192.168.1.21"]);
    await move(door, "192.168.1.21");
    await certify();
    expect(verify("-verify_ip", "192.168.1.21")).toContain("mismatch");
    await move(gate, "192.168.1.22");
    await certify();
    expect(verify("-verify_ip", "192.168.1.21")).toBe("OK");
  });
});

it("asks for an admin only if a node announces its new address, unlike a container bridge", async () => {
  const { door, mesh, move } = await setUp();
  await move(door, "192.168.1.20", "172.18.0.1");
  const announcing = (address: string) =>
    nodesToCertify(mesh.trust.view, { addressesOf: () => [address], siteOf: () => "" }, START_MS);
  expect(["192.168.1.20", "172.18.0.1"].map(announcing)).toEqual([[], [door.node.node]]);
});

it("reports a root that is about to expire", async () => {
  const { door } = await setUp();
  expect(certificateNeed(door.certificates.served(), [], START_MS + 3_600 * DAY_MS)?.kind).toBe("root");
});
