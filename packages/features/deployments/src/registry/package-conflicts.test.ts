import { TestMesh } from "@pi-controller/feature/testing";
import { describeResourceContract, type Variant } from "@pi-controller/feature/testing/resource-contract";
import { implement } from "@pi-controller/procedures";
import { parseInput } from "@pi-controller/schema";
import { deletePackage } from "../contract/packages.ts";
import { manifest } from "../manifest.ts";
import { restorePackage } from "./backup-format.ts";
import { parseFile } from "./format/file.ts";
import { packageSchema } from "./model.ts";
import { findPackage } from "./package-rules.ts";
import { PackageStore } from "./package-store.ts";
import { createSignedRegistry } from "./signed-registry.ts";

describeResourceContract("a version of a package", async () => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features(context) {
      const signed = createSignedRegistry(context);
      const store = new PackageStore({ ...context, signed });
      const procedures = [
        implement(restorePackage, ({ definition }, call) =>
          store.put(parseInput(packageSchema, definition, "package"), call),
        ),
        implement(deletePackage, async () => store.delete(await store.all())),
      ];
      return { deployments: { procedures, services: [signed.packages], signed, store } };
    },
  });
  await mesh.add("a", "b", "c");
  const featureAt = (at: string) => mesh.peer(at).features.deployments;
  return {
    mesh,
    save(at, port) {
      if (port === undefined) return mesh.call(deletePackage, { id: "shop" }, { at });
      const file = parseFile(`name: shop\nimage: shop\nport: ${port}`, (name) => findPackage([], name));
      return mesh.call(restorePackage, { definition: file.package }, { at });
    },
    read: async (at) => (await mesh.run(featureAt(at).store.all()))[0]?.functions[0]?.port as Variant,
    conflicts: (at) => featureAt(at).signed.packages.conflicts(),
  };
});
