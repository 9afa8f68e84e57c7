import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { implement } from "@pi-controller/procedures";
import { removeMeshAddress, setMeshAddress } from "./contract/index.ts";
import { manifest } from "./manifest.ts";
import { createSignedAddress, MESH } from "./records.ts";

describeResourceContract("the virtual address", async () => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const records = createSignedAddress(context);
      // The feature's own procedures depend on this machine's networks.
      const procedures = [
        implement(setMeshAddress, async ({ address }, call) => {
          await records.put({ address }, call);
          return { address, nodes: [] };
        }),
        implement(removeMeshAddress, (_, call) => records.delete(MESH, call)),
      ];
      return { address: { procedures, records, services: [records] } };
    },
  });
  await mesh.add("a", "b", "c");
  const recordsAt = (at: string) => mesh.peer(at).features.address.records;
  return {
    mesh,
    save: (at, variant) =>
      variant === undefined
        ? mesh.call(removeMeshAddress, {}, { at })
        : mesh.call(setMeshAddress, { address: `192.0.2.${variant}` }, { at }),
    async read(at) {
      const record = await recordsAt(at).get(MESH);
      return record && (Number(record.address.at(-1)) as Variant);
    },
    conflicts: (at) => recordsAt(at).conflicts(),
  };
});
