// The contents of templates in backups of the mesh.

import { isDeepStrictEqual } from "node:util";
import type { PartRestoreRequest } from "@pi-controller/feature/backup";
import type { RestorePlan } from "@pi-controller/feature/resources";
import type { SavedTemplate } from "../records.ts";
import { differences } from "./differences.ts";
import { pack, unpack } from "./packing.ts";
import { HIDDEN } from "./read-registries.ts";
import { openRevision } from "./sealed-revisions.ts";
import { EMPTY_TEMPLATE, SECTIONS, type Template } from "./template.ts";
import type { TemplateStore } from "./template-store.ts";

/** Passwords, and manifests that have a Secret, are saved only in sealed form. A missing template must not stop the whole backup. */
export async function saveTemplates(
  store: TemplateStore,
  onOmitted: (template: string, problem: string) => void,
): Promise<SavedTemplate[]> {
  const saved: SavedTemplate[] = [];
  for (const summary of store.all()) {
    const { description, name, revision, updatedAt } = summary;
    if (updatedAt === null) continue;
    const packed = await store.fetchRedacted(summary);
    const sealed = packed === null ? null : await store.fetchSealed(summary);
    if (packed !== null)
      saved.push({ name, description, packed, ...(sealed && { sealed: { ...sealed, revision } }) });
    else
      onOmitted(
        name,
        `No node that has the template ${name} responded. Start one, or save the template again.`,
      );
  }
  return saved;
}

export async function planFor(
  store: TemplateStore,
  saved: SavedTemplate,
  { context, secrets }: PartRestoreRequest,
): Promise<RestorePlan<SavedTemplate>> {
  const { description, name, packed } = saved;
  await store.fetch([name], context);
  const summary = store.all().find((each) => each.name === name);
  // Without the current contents, a restore would drop the secrets that their holders still have.
  const current = summary && (store.mayBeHeld(summary) ? store.latest(name) : store.find(summary))?.template;
  const whole = openRevision(saved, secrets);
  const { missing, template } = whole
    ? { missing: [], template: unpack(whole) }
    : withSecretsOf(current ?? EMPTY_TEMPLATE, unpack(packed));
  if (isDeepStrictEqual(current, template) && summary?.description === description) return undefined;
  const changes = current === undefined ? ["Create it"] : differences(current, template);
  const note =
    missing.length === 0 || whole === null ? "" : ` (the backup does not contain ${missing.join(", ")})`;
  return {
    change: `${changes.join("; ") || "Change its description"}${note}`,
    caveat: note || undefined,
    spec: { name, description, packed: await pack(template) },
  };
}

/** The input of `cluster-templates.apply` that saves these contents. */
export function asFile({ description, name, packed }: SavedTemplate) {
  const template = unpack(packed);
  const source = JSON.stringify({
    name,
    description,
    ...Object.fromEntries(SECTIONS.map((section) => [section, template[section]])),
    registries: template.registries,
    manifests: template.manifests.map((each) => ({ name: each.name, file: each.name })),
  });
  const files = Object.fromEntries(template.manifests.map((each) => [each.name, each.text]));
  return { source, files, dryRun: false };
}

/** Fills in the secrets that the mesh still has, and leaves out the others. */
function withSecretsOf(current: Template, saved: Template): { template: Template; missing: string[] } {
  const missing: string[] = [];
  const orMissing = <T>(kept: T | undefined, what: string): T[] => {
    if (kept === undefined) missing.push(what);
    return kept === undefined ? [] : [kept];
  };
  const configs = Object.entries(saved.registries.configs).map(([host, config]) => {
    const auth = Object.entries(config.auth).flatMap(([key, value]) => {
      const kept = value === HIDDEN ? current.registries.configs[host]?.auth[key] : value;
      return orMissing(kept, `the ${key} for ${host}`).map((secret) => [key, secret] as const);
    });
    return [host, { ...config, auth: Object.fromEntries(auth) }] as const;
  });
  const manifests = saved.manifests.flatMap((manifest) => {
    const kept = manifest.hasSecrets
      ? current.manifests.find(({ name }) => name === manifest.name)
      : manifest;
    return orMissing(kept, `the manifest ${manifest.name}`);
  });
  const registries = { ...saved.registries, configs: Object.fromEntries(configs) };
  return { template: { ...saved, registries, manifests }, missing };
}
