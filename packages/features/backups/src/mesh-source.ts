import type { SignedRecordSource } from "@pi-controller/feature";
import { type BackupPart, signedObjectsOf } from "@pi-controller/feature/backup";
import { nextTurn } from "@pi-controller/runtime/turns";
import { keepersOf, type Trust } from "@pi-controller/trust";
import type { BackupSummary } from "./contract/index.ts";
import type { About } from "./format/backup-file.ts";
import { contentOf, type MeshContent, type SavedParts, type Suspended } from "./format/mesh-content.ts";

export interface MeshSourceComponents {
  readonly trust: Pick<Trust, "view">;
  readonly timeZone: () => string | undefined;
  readonly parts: () => readonly BackupPart[];
  readonly signedRecords: () => readonly SignedRecordSource[];
  readonly collectSecrets: (saved: SavedParts) => Promise<MeshContent["secrets"]>;
  /** Adds what a half-restored mesh still waits for. */
  readonly complete?: (content: MeshContent) => Promise<MeshContent>;
}

/** Reads the current state of the mesh for a backup. */
export class MeshSource {
  readonly #components: MeshSourceComponents;

  constructor(components: MeshSourceComponents) {
    this.#components = components;
  }

  describe(): About["mesh"] {
    const { meshDisplayName: displayName, meshId: id, meshName: name } = this.#components.trust.view;
    const timeZone = this.#components.timeZone();
    return { id, name, ...(displayName === undefined ? {} : { displayName }), ...(timeZone && { timeZone }) };
  }

  /** The name of a user who can restore the mesh. */
  adminName(): string {
    return keepersOf(this.#components.trust.view)[0]?.name ?? "";
  }

  /** Saves the parts of all features, together with the kit and schedule of the backups themselves. */
  async collect(backups: MeshContent["backups"]): Promise<MeshContent> {
    const saved: SavedParts = {};
    const suspended: Suspended = {};
    for (const part of this.#components.parts()) {
      // Most parts are read from memory, so all of them would otherwise share one turn.
      await nextTurn();
      const data = await part.save();
      if (data === undefined) continue;
      saved[part.name] = data;
      const signed = await signedObjectsOf(part, this.#components.signedRecords());
      const names = signed.filter(({ isInEffect }) => !isInEffect).map(({ name }) => name);
      if (names.length > 0) suspended[part.name] = names;
    }
    const secrets = await this.#components.collectSecrets(saved);
    const content = { ...contentOf(saved, backups), secrets, suspended, lapsed: await this.#lapsed() };
    return this.#components.complete?.(content) ?? content;
  }

  /** They only go into a remark, so a source that cannot list its records must not prevent the backup. */
  async #lapsed(): Promise<string[]> {
    const lists = await Promise.allSettled(this.#components.signedRecords().map((source) => source.list()));
    return lists
      .flatMap((list) => (list.status === "fulfilled" ? list.value : []))
      .filter(
        ({ isInEffect, isObsolete, problem }) => problem !== undefined && isInEffect && isObsolete !== true,
      )
      .map(({ description }) => description);
  }

  summarize({ clusters, nodes, quotas, reservations }: MeshContent): BackupSummary {
    return {
      users: [...this.#components.trust.view.users.values()].map(({ name }) => name),
      quotas: quotas.map(({ namespace }) => namespace),
      nodes: nodes.map(({ name }) => name),
      reservations: reservations.length,
      clusters: clusters.map(({ id }) => String(id)),
    };
  }
}
