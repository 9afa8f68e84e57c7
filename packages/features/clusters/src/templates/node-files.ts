// A template's files on this node: writing them, and checking that they are still there and in effect.

import { hash } from "node:crypto";
import { rm } from "node:fs/promises";
import { KubeError, withKube } from "@pi-controller/kube";
import type { KubeList, KubeObject } from "@pi-controller/kube/objects";
import type { StepContext } from "@pi-controller/operations";
import { writePrivateFile } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import type { ClusterRole } from "../contract/index.ts";
import type { K3sTemplateFiles } from "../contract/k3s-schemas.ts";
import type { ClustersComponents } from "../ports.ts";
import type { TemplateReference } from "../records.ts";
import { waitUntil } from "../steps/waiting.ts";
import { EMPTY_TEMPLATE, registriesText, settingsFor, type Template } from "./template.ts";
import type { TemplateStore } from "./template-store.ts";

const RECEIVED_WITHIN_MS = 120_000;
const ADDONS = "/apis/k3s.cattle.io/v1/namespaces/kube-system/addons";

interface Addon extends KubeObject {
  readonly spec?: { readonly checksum?: string };
}

/**
 * The contents that a signed plan names by their hash, once this node has them with an admin's signature.
 *
 * @param reference undefined for no template
 * @throws StepFailure if they do not arrive
 */
export async function awaitTemplate(
  { templates }: { readonly templates: () => Promise<TemplateStore> },
  reference: TemplateReference | undefined,
  context: StepContext,
): Promise<Template> {
  if (reference === undefined) return EMPTY_TEMPLATE;
  const store = await templates();
  const advice =
    "Make sure that a node that has it is up, and that pictl security signatures list shows no problem with it.";
  let template = EMPTY_TEMPLATE;
  await waitUntil(context, RECEIVED_WITHIN_MS, advice, async () => {
    await store.fetchForStep(reference, context);
    const found = store.find(reference);
    if (found === undefined) return `This node has no verified copy of the template ${reference.name}`;
    template = found.template;
    return undefined;
  });
  return template;
}

/** What K3s reads only when it starts. */
export function startupFiles(template: Template, role: ClusterRole): Omit<K3sTemplateFiles, "manifests"> {
  // The cluster's record has the backend, and `config.yaml` gets it from there.
  const { "flannel-backend": _, ...settings } = settingsFor(template, role);
  return { settings, registries: registriesText(template) };
}

/** Replaces the files of the node's previous template. */
export async function writeTemplateFiles(
  { host, paths }: Pick<ClustersComponents, "host" | "paths">,
  template: Template,
  role: ClusterRole,
): Promise<void> {
  const manifests = role === "server" ? template.manifests : [];
  // A manifest is too large for a request to the root helper, which takes it as a file instead.
  const path = paths.stagedManifest;
  try {
    for (const { name, text } of manifests) {
      await writePrivateFile(path, text);
      await host.writeK3sManifest({ name, file: { path, sha256: hash("sha256", text) } });
    }
  } finally {
    await rm(path, { force: true });
  }
  await host.writeK3sTemplate({
    ...startupFiles(template, role),
    manifests: manifests.map(({ name }) => name),
  });
}

/** @returns a sentence for changed files, and one for manifests that K3s has not applied; each undefined if there are none */
export async function templateDrift(
  host: ClustersComponents["host"],
): Promise<{ readonly files: string | undefined; readonly manifests: string | undefined }> {
  const { addons, changed } = await host.inspectK3sTemplate();
  // The other checks report an API that is down.
  const [pending] = (await pendingAddons(host, addons)) ?? [];
  return {
    files:
      changed.length === 0
        ? undefined
        : `A file of its template was changed or deleted: roll out the template again to restore ${changed.join(", ")}`,
    manifests:
      pending &&
      `K3s has not applied a manifest. To see why, run: kubectl -n kube-system describe addon ${pending}`,
  };
}

/**
 * K3s stores a manifest's hash in its Addon once all its objects have been applied.
 *
 * @returns the names of the other Addons; undefined if the API does not answer
 */
export async function pendingAddons(
  host: ClustersComponents["host"],
  hashes: Readonly<Record<string, string>>,
): Promise<readonly string[] | undefined> {
  const names = Object.keys(hashes);
  if (names.length === 0) return [];
  try {
    const { items } = await withKube(host, (kube) => kube.get<KubeList<Addon>>(ADDONS));
    return names.filter(
      (name) =>
        !items.some(({ metadata, spec }) => metadata.name === name && spec?.checksum === hashes[name]),
    );
  } catch (error) {
    if (error instanceof KubeError && error.status === 404) return names;
    if (error instanceof KubeError || error instanceof MeshError) return undefined;
    throw error;
  }
}
