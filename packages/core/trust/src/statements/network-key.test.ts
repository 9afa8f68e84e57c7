import { PROTOCOL } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { toBase64Url } from "../crypto/index.ts";
import { type TestMesh, testMesh } from "../testing/mesh.ts";
import { revocationStatements } from "./building/revocation.ts";
import { networkKeyOf } from "./network-key.ts";
import { coSign } from "./signed-statement.ts";
import { verifyAll } from "./view.ts";

let mesh: TestMesh;
beforeEach(async () => {
  mesh = await testMesh();
});
afterEach(() => mesh.dispose());

describe("the network key", () => {
  it("is the same on a member that has missed a revocation", async () => {
    const { authority, node, trust } = mesh;
    const away = mesh.another();
    await trust.publish(revocationStatements(trust, trust.view, node.node, "", authority));
    expect(networkKeyOf(trust)).toEqual(networkKeyOf(away));
  });

  it("differs between meshes", async () => {
    const other = await testMesh(1);
    expect(networkKeyOf(other.trust)).not.toEqual(networkKeyOf(mesh.trust));
    other.dispose();
  });

  it("differs between protocol numbers", () => {
    expect(networkKeyOf(mesh.trust, PROTOCOL + 1)).not.toEqual(networkKeyOf(mesh.trust));
  });

  it("is derived as the protocol specifies", () => {
    const signatures = [
      { by: { kind: "authority" as const }, value: toBase64Url(new Uint8Array(64).fill(1)) },
    ];
    const key = networkKeyOf({ envelopes: () => [{ statement: "", signatures }] }, 2);
    // From `openssl kdf`.
    expect(Buffer.from(key).toString("hex")).toBe(
      "353da38f44e22e93c8bd6d343b479401dc3aa76d97c50f85c4f3a107a63906d7",
    );
  });

  it("cannot be changed for a new member by adding a signature to the genesis", () => {
    const { node, trust } = mesh;
    const padded = trust.envelopes(["genesis"]).map((genesis) => coSign(genesis, node.key));
    expect(() => verifyAll(padded, trust.meshId)).toThrow(/genesis statement is missing or invalid/);
  });
});
