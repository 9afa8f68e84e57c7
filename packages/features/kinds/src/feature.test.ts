import { TestMesh } from "@pi-controller/feature/testing";
import { describeKind } from "@pi-controller/feature/testing/kind-contract";
import { kindsFeature } from "./feature.ts";
import { manifestOf, plainKinds } from "./manifest.ts";
import { notes } from "./notes.example.ts";
import type { PlainKind } from "./plain-kind.ts";

const kinds: readonly PlainKind[] = [notes, ...plainKinds];

for (const kind of kinds) {
  describeKind(kind, async () => {
    const mesh = new TestMesh({
      manifests: [manifestOf([kind])],
      features: (context) => ({ kinds: kindsFeature(context, [kind]) }),
    });
    await mesh.add("a", "b");
    return { mesh, specs: kind.samples };
  });
}
