// Templates in backups of the mesh. Restoring one needs a user's signature, so it goes through `cluster-templates.apply`.

import { isDeepStrictEqual } from "node:util";
import type { Difference, PartComparison, PartRestoreRequest } from "@pi-controller/feature/backup";
import { applyTemplate } from "../contract/index.ts";
import type { SavedTemplate } from "../records.ts";
import { differences } from "./differences.ts";
import { unpack } from "./packing.ts";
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

export async function compareTemplates(
  store: TemplateStore,
  saved: readonly SavedTemplate[],
  { calls, context, secrets }: PartRestoreRequest,
): Promise<PartComparison> {
  await store.fetch(
    saved.map(({ name }) => name),
    context,
  );
  const compare = (entry: SavedTemplate): Difference[] => {
    const { description, name, packed } = entry;
    const summary = store.all().find((each) => each.name === name);
    // Without the current contents, a restore would drop the secrets that their holders still have.
    const current =
      summary && (store.mayBeHeld(summary) ? store.latest(name) : store.find(summary))?.template;
    const whole = openRevision(entry, secrets);
    const { missing, template } = whole
      ? { missing: [], template: unpack(whole) }
      : withSecretsOf(current ?? EMPTY_TEMPLATE, unpack(packed));
    if (isDeepStrictEqual(current, template) && summary?.description === description) return [];
    const changes = current === undefined ? ["Create it"] : differences(current, template);
    const note =
      missing.length === 0 || whole === null ? "" : ` (the backup does not contain ${missing.join(", ")})`;
    const source = JSON.stringify({
      name,
      description,
      ...Object.fromEntries(SECTIONS.map((section) => [section, template[section]])),
      registries: template.registries,
      manifests: template.manifests.map((each) => ({ name: each.name, file: each.name })),
    });
    const files = Object.fromEntries(template.manifests.map((each) => [each.name, each.text]));
    const change = `${changes.join("; ") || "Change its description"}${note}`;
    return [
      {
        name,
        change,
        caveat: note || undefined,
        apply: () => calls.call(applyTemplate, { source, files }, context),
      },
    ];
  };
  return { names: saved.map(({ name }) => name), differences: saved.flatMap(compare) };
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
