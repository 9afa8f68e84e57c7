import { hash } from "node:crypto";
import { canonicalJson } from "@pi-controller/document";
import { signRecord } from "@pi-controller/feature/signing";
import { stateMap } from "@pi-controller/feature/state";
import { TestMesh } from "@pi-controller/feature/testing";
import { expect, it } from "vitest";
import * as z from "zod";
import { ClusterDirectory } from "../cluster-directory.ts";
import { manifest } from "../manifest.ts";
import { templatesFeature } from "../templates/feature.ts";
import { pack } from "../templates/packing.ts";
import { EMPTY_TEMPLATE } from "../templates/template.ts";
// Preloaded, because the virtual clock does not wait for imports.
import "../templates/template-store.ts";
import { migrate } from "./index.ts";

it.each([
  ["gives a template of 0.4.0 to a node that joins afterwards", {}, { all: { debug: true } }],
  ["ignores an old template that a member has changed", { description: "Forged" }, undefined],
])("%s", async (_title, changes, expected) => {
  const mesh = new TestMesh({
    manifests: [manifest],
    features: (context) => ({
      templates: templatesFeature({ ...context, directory: new ClusterDirectory(context) }),
    }),
  });
  await mesh.add("a");
  const contents = { salt: "c2FsdA==", packed: await pack({ ...EMPTY_TEMPLATE, all: { debug: true } }) };
  const revision = hash("sha256", JSON.stringify([contents.salt, contents.packed]));
  const signed = {
    ...{
      name: "mine",
      version: 3,
      description: "",
      revisions: [revision],
      secretDigest: hash("sha256", revision),
    },
    ...{ updatedAt: "2026-01-01T00:00:00.000Z", updatedBy: "ada" },
  };
  const signature = await signRecord(
    mesh.caller(),
    hash("sha256", canonicalJson({ kind: "cluster template", ...signed })),
  );
  const context = mesh.peer("a").contextOf(manifest);
  await mesh.stop("a");
  const entry = { record: { ...signed, signature, ...changes }, secret: [contents] };
  await context.state.open("templates", stateMap(z.unknown())).set("mine", entry);
  await migrate(context);
  await mesh.start("a");
  await mesh.add("b");
  await mesh.clock.advance(10_000);
  const found = (await mesh.run(mesh.peer("b").features.templates.store())).find({ name: "mine", revision });
  expect(found && { all: found.template.all }).toEqual(expected);
});
