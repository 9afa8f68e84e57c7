import { silentLogger } from "@pi-controller/runtime";
import { expect, it, onTestFinished } from "vitest";
import { refoundMesh, savedStatements, verifySaved } from "../statements/building/refounding.ts";
import { Trust } from "../statements/trust.ts";
import {
  type CertificateMesh,
  certificateMesh,
  opensslVerify,
  PASSWORD,
  START_MS,
  startCertified,
  TestNames,
  temporaryDirectory,
} from "../testing/certificates.ts";
import { testMesh } from "../testing/mesh.ts";
import { testNode } from "../testing/nodes.ts";
import { SimulatedTrustDisk } from "../testing/simulated-trust.ts";
import { firstCertificate, inheritedNames, rootIssuer, waitingRequests } from "./certificate-authority.ts";
import { NodeCertificates } from "./node-certificates.ts";
import { readCertificate } from "./read-certificate.ts";
import { startRootReplacement } from "./root-replacement.ts";

const VIRTUAL = "192.168.1.50";
const nodeName = (): undefined => undefined;

/** Restores the mesh with its root on a card that has another name, in place of a node that was renamed from kitchen to pi-a. */
async function restore(mesh: CertificateMesh) {
  const { node: old } = (await startCertified(mesh, "kitchen", ["192.168.1.2", VIRTUAL])).node;
  const saved = verifySaved(savedStatements(mesh.trust), mesh.trust.meshId, old);
  const { key, node } = testNode("new card");
  const hashing = await testMesh();
  onTestFinished(() => hashing.dispose());
  const founded = await refoundMesh(hashing, {
    meshName: "home",
    rootCertificate: saved.view.rootCertificate,
    rootKey: rootIssuer(saved.view, mesh.authorityKey).privateKey.export({ type: "pkcs8", format: "der" }),
    node: key,
    nowMs: START_MS,
    saved,
    restorer: { userName: "ada", password: PASSWORD, isNewPassword: false },
  });
  const names = new TestNames("raspberrypi", ["192.168.1.2"]);
  const common = { clock: mesh.clock, logger: silentLogger, names, now: () => START_MS };
  const files = { directory: temporaryDirectory() };
  const unclaimed = new NodeCertificates(common, files);
  await unclaimed.start();
  await unclaimed.stop();
  const first = await firstCertificate(
    { ...common, certificates: unclaimed, nodeKey: key, nodeName: "raspberrypi" },
    founded,
    inheritedNames(saved.view, { id: old, name: "pi-a" }),
  );
  const store = new SimulatedTrustDisk().create(founded.meshId, [...founded.envelopes, ...first]);
  const trust = Trust.load({ ...common, store }, { buildDateMs: START_MS });
  names.rename("raspberrypi", ["192.168.1.2", VIRTUAL]);
  const member = new NodeCertificates({ ...common, membership: { node, key, trust } }, files);
  await member.start();
  await member.stop();
  onTestFinished(() => trust.close());
  return { authority: founded.authority, chain: member.secureContext().cert, trust };
}

it.each([
  ["-verify_hostname", "pi-a.local"],
  ["-verify_hostname", "kitchen.local"],
  ["-verify_hostname", "raspberrypi.local"],
  ["-verify_ip", VIRTUAL],
])("a restored node passes %s %s under the former mesh's root", async (...check) => {
  const mesh = await certificateMesh();
  expect(opensslVerify((await restore(mesh)).chain, mesh.rootPem, START_MS, check)).toBe("OK");
});

it("a restored mesh that has kept a second root names its next root the third", async () => {
  const mesh = await certificateMesh();
  await startRootReplacement({ trust: mesh.trust, nodeName }, mesh.authorityKey);
  const { authority, trust } = await restore(mesh);
  await startRootReplacement({ trust, nodeName }, authority);
  expect(readCertificate(trust.view.rootCertificate).commonName).toBe("home Pi-Controller root 3");
});

it("a new card is certified for the dead card's host name once that node is revoked", async () => {
  const mesh = await certificateMesh();
  const { authorityKey, trust } = mesh;
  const { node } = (await startCertified(mesh, "pi-b", ["192.168.1.2"])).node;
  const card = mesh.certificatesOf(await mesh.admit("pi-b-x7k2p"), new TestNames("pi-b", ["192.168.1.2"]));
  await card.start();
  onTestFinished(() => card.stop());
  const certifiedNames = async (): Promise<readonly string[]> => {
    await card.settled();
    await mesh.signCertificates(authorityKey);
    await card.settled();
    return card.served().leaf.names.dnsNames;
  };
  expect(await certifiedNames()).not.toContain("pi-b.local");
  await mesh.clock.advance(1_000);
  const by = authorityKey.user.user.id;
  await trust.publish([
    trust.sign({ kind: "revocation", node, memberVersion: 1, reason: "", by }, [authorityKey]),
  ]);
  expect(await certifiedNames()).toContain("pi-b.local");
  expect(waitingRequests(trust.view)).toEqual([]);
});
