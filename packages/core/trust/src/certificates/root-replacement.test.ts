import { silentLogger } from "@pi-controller/runtime";
import { DAY_MS } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import { signStatement } from "../statements/signed-statement.ts";
import {
  addClientCertificate,
  type Certified,
  certificateMesh,
  opensslVerify,
  PASSWORD,
  START_MS,
  startCertified,
} from "../testing/certificates.ts";
import { appChainOf, createAppAuthority, issueAppCertificate } from "./app-certificates.ts";
import { rootIssuer, waitingRequests } from "./certificate-authority.ts";
import { newKeyPair } from "./certificate-files.ts";
import { nodeExclusions } from "./exclusions.ts";
import { leafTemplate, nodeAuthorityTemplate } from "./profiles.ts";
import { readCertificate } from "./read-certificate.ts";
import {
  cancelRootReplacement,
  finishRootReplacement,
  rootStatus,
  startRootReplacement,
} from "./root-replacement.ts";
import { createTokenAuthority } from "./token-authority.ts";
import { buildCertificate } from "./x509-builder.ts";

/** A mesh with the root of an earlier release, and one running node. Its founder is off. */
async function setUp({ isReleasedRoot = true } = {}) {
  const mesh = await certificateMesh(START_MS, { isReleasedRoot });
  const { authorityKey, trust } = mesh;
  const door = await startCertified(mesh, "door-1", ["192.168.1.20"]);
  const components = { trust, nodeName: (node: string) => mesh.roster.get(node), logger: silentLogger };
  const roots = [mesh.rootPem];
  return {
    mesh,
    trust,
    door,
    components,
    replace: async () => {
      await startRootReplacement(components, authorityKey);
      roots.push(trust.view.rootCertificate);
      await mesh.signCertificates(authorityKey);
      await door.certificates.settled();
    },
    cancel: async () => {
      await cancelRootReplacement(components, authorityKey);
      await mesh.signCertificates(authorityKey);
      await door.certificates.settled();
    },
    finish: async (force = true) => {
      await finishRootReplacement(components, authorityKey, { force });
      await door.certificates.settled();
    },
    /** For each root that the mesh has had, whether OpenSSL accepts the chain with that root alone. */
    accepted: (chain = door.certificates.secureContext().cert, host = "door-1.local") => {
      const options = ["-purpose", "sslserver", "-verify_hostname", host];
      return roots.map((root) => opensslVerify(chain, root, trust.now(), options) === "OK");
    },
    progress: () =>
      Object.fromEntries(
        rootStatus(components).replacement?.nodes.map((each) => [each.name, each.verifiesWith]) ?? [],
      ),
    restart: async ({ directory, names, node }: Certified) => {
      const certificates = mesh.certificatesOf(node, names, directory);
      await certificates.start();
      onTestFinished(() => certificates.stop());
      await certificates.settled();
      return certificates;
    },
  };
}

describe("a root without constraints", () => {
  it("keeps certifying bare host names", async () => {
    const { accepted } = await setUp();
    expect(accepted(undefined, "door-1")).toEqual([true]);
  });

  it("is flagged for replacement, with the names that a new root would not cover", async () => {
    const { components } = await setUp();
    expect(rootStatus(components)).toMatchObject({ advice: "unconstrained", namesToLose: ["door-1"] });
  });
});

describe("a root with constraints", () => {
  it("needs replacing only in its last year", async () => {
    const { components, trust } = await setUp({ isReleasedRoot: false });
    const adviceAfter = (days: number) => {
      return rootStatus({ ...components, trust: { view: trust.view, now: () => START_MS + days * DAY_MS } })
        .advice;
    };
    expect([0, 3_280, 3_290].map(adviceAfter)).toEqual([null, null, "expires-soon"]);
  });

  it("has a node certified again if an earlier release gave it a bare host name", async () => {
    const { accepted, door, mesh, trust } = await setUp({ isReleasedRoot: false });
    const { node } = door.node;
    const root = rootIssuer(trust.view, mesh.authorityKey);
    const key = readCertificate(trust.view.certificates.get(node)?.certificate ?? "").parsed.publicKey;
    const names = { dnsNames: ["door-1", "door-1.local", "pi-controller.local"], ipAddresses: [] };
    const certificate = await buildCertificate(
      nodeAuthorityTemplate({ name: "door-1", key, names, excluded: nodeExclusions(names, 1) }, root),
      root,
    );
    await trust.publish([
      trust.sign({ kind: "certificate", node, requestVersion: 1, certificate }, [mesh.authorityKey]),
    ]);
    await door.certificates.settled();
    expect(accepted()).toEqual([false]);
    await mesh.signCertificates(mesh.authorityKey);
    await door.certificates.settled();
    expect(accepted()).toEqual([true]);
  });
});

describe("replacing the root", () => {
  it("lets the old root verify a node only until the replacement is finished", async () => {
    const { accepted, finish, progress, replace } = await setUp();
    await replace();
    expect(accepted()).toEqual([true, true]);
    expect(progress()).toEqual({ "door-1": "both", first: "unknown" });
    await finish();
    expect(accepted()).toEqual([false, true]);
    expect(progress()).toEqual({ "door-1": "new", first: "unknown" });
  });

  it("keeps the mesh's id", async () => {
    const { replace, trust } = await setUp();
    const { meshId } = trust;
    await replace();
    expect(trust.view).toMatchObject({ meshId, rootReplacement: { generation: 2 } });
  });

  it("can be repeated", async () => {
    const { accepted, finish, replace } = await setUp();
    await replace();
    await finish();
    await replace();
    expect(accepted()).toEqual([false, true, true]);
  });

  it("finishes by itself after 180 days", async () => {
    const { accepted, components, door, mesh, replace, restart } = await setUp();
    await replace();
    await door.certificates.stop();
    await mesh.clock.advance(181 * DAY_MS);
    expect(accepted((await restart(door)).secureContext().cert)).toEqual([false, true]);
    expect(rootStatus(components).replacement?.isFinished).toBe(true);
  });

  it("needs no admin for a node that was off the whole time", async () => {
    const { accepted, door, finish, replace, restart, trust } = await setUp();
    await door.certificates.stop();
    await replace();
    await finish();
    expect(accepted((await restart(door)).secureContext().cert)).toEqual([false, true]);
    expect(waitingRequests(trust.view)).toEqual([]);
  });

  it("certifies a node that joins meanwhile for both roots", async () => {
    const { accepted, mesh, replace } = await setUp();
    await replace();
    const { certificates } = await startCertified(mesh, "gate", []);
    expect(accepted(certificates.secureContext().cert, "gate.local")).toEqual([true, true]);
  });

  it("puts a new join token's CA under the old root, which both kinds of client reach", async () => {
    const { components, mesh, replace, trust } = await setUp();
    await replace();
    const token = {
      id: "a".repeat(16),
      seed: new Uint8Array(32),
      meshId: trust.meshId,
      expiresAtMs: START_MS,
    };
    const created = await createTokenAuthority(components, mesh.authorityKey, token);
    expect(opensslVerify(created?.certificate ?? "", mesh.rootPem, START_MS, [])).toBe("OK");
  });

  it("keeps asking clients for certificates from the old root", async () => {
    const { door, finish, mesh, replace } = await setUp();
    await addClientCertificate(mesh);
    await replace();
    await finish();
    expect(door.certificates.secureContext().ca).toContain(mesh.rootPem);
  });

  it("does not let the old root's key vouch for a public name under the new root", async () => {
    const { accepted, mesh, replace, trust } = await setUp();
    const old = rootIssuer(trust.view, mesh.authorityKey);
    await replace();
    const names = { dnsNames: ["bank.example"], ipAddresses: [] };
    const leaf = await buildCertificate(
      leafTemplate({ name: "bank", key: newKeyPair().publicKey, names }, START_MS),
      old,
    );
    expect(accepted(leaf + trust.view.rootReplacement?.crossCertificate, "bank.example")).toEqual([
      true,
      false,
    ]);
  });

  it("gives an admin who unseals the authority later the new root's key", async () => {
    const { mesh, replace, trust } = await setUp();
    await replace();
    const unsealed = await mesh.keyring.unlockAuthority(mesh.authorityKey.user.user.id, PASSWORD);
    const { privateKey } = rootIssuer(trust.view, unsealed);
    expect(readCertificate(trust.view.rootCertificate).parsed.checkPrivateKey(privateKey)).toBe(true);
  });

  it("makes interchangeable roots on both sides of a partition", async () => {
    const { components, door, mesh, replace, trust } = await setUp();
    const { view } = trust;
    let otherRoot = "";
    await replace();
    const otherSide = {
      view,
      now: () => trust.now(),
      sign: trust.sign.bind(trust),
      async publish([envelope]: readonly { readonly statement: string }[]) {
        otherRoot = (JSON.parse(envelope?.statement ?? "") as { certificate: string }).certificate;
      },
    };
    await startRootReplacement({ ...components, trust: otherSide }, mesh.authorityKey);
    expect(otherRoot).not.toBe(trust.view.rootCertificate);
    expect(opensslVerify(door.certificates.secureContext().cert, otherRoot, START_MS)).toBe("OK");
  });

  it("stays finished when a partition's start arrives later", async () => {
    const { finish, mesh, replace, trust } = await setUp();
    await replace();
    const started = trust.view.rootReplacement;
    await finish();
    await trust.merge(
      started === undefined ? [] : [signStatement({ ...started, version: 9 }, [mesh.authorityKey])],
    );
    expect(trust.view.rootReplacement?.isFinished).toBe(true);
  });

  it("ignores a root that a node has signed", async () => {
    const { door, replace, trust } = await setUp();
    await replace();
    const started = trust.view.rootReplacement;
    const forged =
      started === undefined ? [] : [signStatement({ ...started, generation: 3 }, [door.node.key])];
    expect((await trust.merge(forged)).rejected).toEqual([
      { key: "root", reason: "it is not signed by the authority" },
    ]);
  });

  it("refuses to start twice", async () => {
    const { replace } = await setUp();
    await replace();
    await expect(replace()).rejects.toThrow("already being replaced");
  });

  it("starts only once for two requests at the same time", async () => {
    const { mesh } = await setUp();
    const start = () =>
      startRootReplacement({ trust: mesh.trust, nodeName: () => undefined }, mesh.authorityKey);
    const results = await Promise.allSettled([start(), start()]);
    expect(results.filter(({ status }) => status === "rejected")).toMatchObject([
      { reason: { message: expect.stringContaining("already being replaced") as string } },
    ]);
  });

  it("refuses to finish before it has started", async () => {
    await expect((await setUp()).finish()).rejects.toThrow("is not being replaced");
  });

  it("names the nodes that have not confirmed, instead of finishing", async () => {
    const { finish, replace } = await setUp();
    await replace();
    await expect(finish(false)).rejects.toThrow("do not work with the new root yet: first.");
  });
});

describe("an app, while the root is replaced", () => {
  async function withApp() {
    const context = await setUp();
    const { accepted, components, mesh, trust } = context;
    const certify = () => createAppAuthority(components, mesh.authorityKey, "wiki.local");
    const serve = async ({ certificate, key }: Awaited<ReturnType<typeof certify>>) => {
      const { chain, isOutdated } = appChainOf(trust.view, certificate, trust.now());
      const served = await issueAppCertificate("wiki.local", { certificate: chain, key }, trust.now());
      return { accepted: accepted(served.certificate, "wiki.local"), isOutdated };
    };
    return { ...context, certify, serve };
  }

  it("works with both roots under its old CA, and is reported after the finish", async () => {
    const { certify, finish, replace, serve } = await withApp();
    const authority = await certify();
    await replace();
    expect(await serve(authority)).toEqual({ accepted: [true, true], isOutdated: false });
    await finish();
    expect(await serve(authority)).toEqual({ accepted: [true, true], isOutdated: true });
  });

  it("moves to the new root at the finish, once it was certified again", async () => {
    const { certify, finish, replace, serve } = await withApp();
    await replace();
    const authority = await certify();
    expect(await serve(authority)).toEqual({ accepted: [true, true], isOutdated: false });
    await finish();
    expect(await serve(authority)).toEqual({ accepted: [false, true], isOutdated: false });
  });
});

describe("cancelling a replacement", () => {
  it("keeps the old root and its names beyond the 180 days", async () => {
    const { accepted, cancel, door, mesh, replace, restart } = await setUp();
    await replace();
    await cancel();
    await door.certificates.stop();
    await mesh.clock.advance(181 * DAY_MS);
    expect(accepted((await restart(door)).secureContext().cert, "door-1")).toEqual([true, false]);
  });

  it("returns to a root that had itself replaced another", async () => {
    const { accepted, cancel, finish, replace } = await setUp();
    for (const step of [replace, finish, replace, cancel]) await step();
    expect(accepted()).toEqual([false, true, false]);
  });

  it("allows a later replacement", async () => {
    const { accepted, cancel, finish, replace } = await setUp();
    for (const step of [replace, cancel, replace, finish]) await step();
    expect(accepted()).toEqual([false, true, true]);
  });

  it("keeps an app working that was certified meanwhile", async () => {
    const { accepted, cancel, components, mesh, replace, trust } = await setUp();
    await replace();
    const { certificate, key } = await createAppAuthority(components, mesh.authorityKey, "wiki.local");
    await cancel();
    const { chain } = appChainOf(trust.view, certificate, trust.now());
    const served = await issueAppCertificate("wiki.local", { certificate: chain, key }, trust.now());
    expect(accepted(served.certificate, "wiki.local")).toEqual([true, false]);
  });

  it("is refused once the replacement is finished", async () => {
    const { cancel, finish, replace } = await setUp();
    await replace();
    await finish();
    await expect(cancel()).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
  });
});
