import { isDeepStrictEqual } from "node:util";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type { ClusterDirectory } from "../cluster-directory.ts";
import {
  type AppliedTemplate,
  MAX_TEMPLATES,
  type TemplateSummary,
  type TemplateView,
} from "../contract/index.ts";
import type { ClusterRecord } from "../records.ts";
import { builtInTemplates } from "./built-in.ts";
import { differences } from "./differences.ts";
import { fixedChanges, flannelBackendOf } from "./fixed-settings.ts";
import { unknownSettingWarnings } from "./read-settings.ts";
import { EMPTY_TEMPLATE, type Template } from "./template.ts";
import { readTemplateFile, type TemplateSource, templateFileText } from "./template-file.ts";
import type { TemplateStore } from "./template-store.ts";

interface TemplateApiComponents {
  readonly directory: Pick<ClusterDirectory, "all" | "nodesOf">;
  readonly store: TemplateStore;
}

/** The handlers of the procedures that manage templates. */
export class TemplateApi {
  readonly #components: TemplateApiComponents;

  constructor(components: TemplateApiComponents) {
    this.#components = components;
  }

  list(): TemplateSummary[] {
    return this.#components.store.all().map((summary) => this.#withClusters(summary));
  }

  /** @throws MeshError as `TemplateStore.latest` */
  async get(name: string, call: CallContext): Promise<TemplateView> {
    const { store } = this.#components;
    await store.fetch([name], call);
    const summary = this.#withClusters(store.summaryOf(name));
    const { template } = store.latest(name);
    call.tell?.({ revision: store.recordRevisionOf(name) });
    return {
      ...summary,
      source: templateFileText({ ...summary, template }),
      manifests: template.manifests.map((manifest) => ({
        name: manifest.name,
        bytes: Buffer.byteLength(manifest.text),
        objects: manifest.objects.length,
      })),
    };
  }

  /** @throws MeshError as `readTemplateFile` and `TemplateStore.save` */
  apply(input: TemplateSource & { readonly dryRun: boolean }, call: CallContext): Promise<AppliedTemplate> {
    const { store } = this.#components;
    return store.changes.run(async () => {
      // Only the file says which one it changes.
      await store.fetch(
        store.all().map(({ name }) => name),
        call,
      );
      const named = await readTemplateFile(input, (name) => this.#current(name));
      const { description, name, template } = named;
      refuseBuiltIn(name, "changed: give your copy another name");
      call.tell?.({ target: name });
      const summary = store.all().find((each) => each.name === name);
      store.requireRevision(name, call);
      this.#requireRoom(name);
      const before = this.#current(name);
      const isSame = isDeepStrictEqual(before, template);
      const isUnchanged = isSame && summary?.description === description;
      if (!input.dryRun && !isUnchanged) await store.save(named, { isSame }, call);
      call.tell?.({ revision: store.recordRevisionOf(name) });
      const outdated = this.#clustersWith(name).filter(
        (cluster) => !isSame || cluster.template?.revision !== summary?.revision,
      );
      const change = isUnchanged ? "unchanged" : "updated";
      return {
        name,
        change: summary === undefined ? "created" : change,
        differences: differences(before ?? EMPTY_TEMPLATE, template),
        outdatedClusters: outdated.map(({ id }) => id),
        warnings: warningsAbout(name, template, outdated),
      };
    });
  }

  /** @throws MeshError NOT_FOUND; FAILED_PRECONDITION if it is built in or in use, or for a stale revision */
  delete(name: string, call: CallContext): Promise<null> {
    const { store } = this.#components;
    return store.changes.run(async () => {
      store.summaryOf(name);
      refuseBuiltIn(name, "deleted");
      await store.delete(name, call);
      return null;
    });
  }

  #requireRoom(name: string): void {
    const all = this.#components.store.all();
    if (all.some((each) => each.name === name) || all.length - builtInTemplates.length < MAX_TEMPLATES)
      return;
    throw new MeshError("RESOURCE_EXHAUSTED", `A mesh can have ${MAX_TEMPLATES} templates: delete one first`);
  }

  #current(name: string): Template | undefined {
    const { store } = this.#components;
    const summary = store.all().find((each) => each.name === name);
    return summary && store.find(summary)?.template;
  }

  #withClusters(summary: Omit<TemplateSummary, "clusters">): TemplateSummary {
    const clusters = this.#clustersWith(summary.name).map(({ id, template }) => ({
      id,
      isCurrent: template?.revision === summary.revision,
    }));
    return { ...summary, clusters };
  }

  #clustersWith(name: string): readonly ClusterRecord[] {
    return this.#components.directory.all().filter(({ template }) => template?.name === name);
  }
}

function refuseBuiltIn(name: string, what: string): void {
  if (builtInTemplates.some((each) => each.name === name))
    throw new MeshError("FAILED_PRECONDITION", `The template ${name} is built in, and cannot be ${what}`);
}

function warningsAbout(name: string, template: Template, clusters: readonly ClusterRecord[]): string[] {
  const warnings = clusters.flatMap((cluster) =>
    fixedChanges(cluster, { name, revision: "", template }).map(
      (change) => `This cannot be rolled out to cluster ${cluster.id}, because ${change}`,
    ),
  );
  if (flannelBackendOf(template) === "none" && template.manifests.length === 0)
    warnings.push("Flannel is off, and there is no manifest. Pods do not start until you install a network");
  if (
    Object.keys(template.agent).length > 0 &&
    Object.keys({ ...template.all, ...template.server }).length === 0
  )
    warnings.push(
      "Settings under agent do not apply to servers, which run pods too. Move them under all if they should",
    );
  return [...warnings, ...unknownSettingWarnings(template)];
}
