import type { Documents } from "@pi-controller/document";
import type { FileStore } from "@pi-controller/files";
import type { Network } from "@pi-controller/mesh";
import { type Implementation, implement } from "@pi-controller/procedures";
import { implementUpload, type UploadImplementation } from "@pi-controller/procedures/upload";
import {
  type Clock,
  type Logger,
  repeat,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { NodeId } from "@pi-controller/schema";
import {
  confirmRelease,
  deleteRelease,
  downloadRelease,
  importRelease,
  listReleases,
  type ReleaseList,
  uploadReleaseFile,
} from "../contract/k3s-release.ts";
import { AddReleases } from "./add-releases.ts";
import { OfficialFiles } from "./official-files.ts";
import { ProvideReleases } from "./provide-releases.ts";
import {
  dropOldFiles,
  ReleaseCatalogue,
  type ReleaseCatalogueComponents,
  type ReleaseRecord,
  releaseKey,
  releasesCollection,
} from "./release-catalogue.ts";
import { ReleaseTransfers } from "./release-transfers.ts";
import { ReleaseWebsite, type ReleaseWebsiteOptions } from "./release-website.ts";

export interface ReleasesComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly files: FileStore;
  readonly documents: Pick<Documents, "mesh">;
  readonly network: Pick<Network, "self" | "request" | "handle">;
  /** This node included. */
  readonly aliveMembers: () => readonly NodeId[];
  /** Whether somebody else than clusters needs a file. */
  readonly isNeeded?: (sha256: string) => boolean;
  readonly isSigned: ReleaseCatalogueComponents["isSigned"];
}

export interface ReleasesOptions extends ReleaseWebsiteOptions {
  /** Where people copy files to by hand. */
  readonly importDirectory: string;
}

export interface Releases {
  readonly provide: ProvideReleases;
  readonly procedures: readonly Implementation[];
  readonly uploads: readonly UploadImplementation[];
  /** To be started before the network. */
  readonly service: Service;
}

const TIDY_INTERVAL_MS = 3_600_000;

/** K3s' releases in this mesh: how they get in, who has them, and how a node gets what it installs. */
export function createReleases(components: ReleasesComponents, options: ReleasesOptions): Releases {
  const { clock, files } = components;
  const website = new ReleaseWebsite(options);
  const catalogue = new ReleaseCatalogue({ ...components, now: () => clock.now() });
  const transfers = new ReleaseTransfers(components);
  const add = new AddReleases({ files, catalogue, transfers, website }, options);
  const official = new OfficialFiles({ ...components, website });
  const provide = new ProvideReleases({ clock, files, catalogue, official, website });

  async function list(): Promise<ReleaseList> {
    const items = catalogue.all().map(async (record) => {
      const { signature: _signature, ...file } = record;
      return {
        ...file,
        holders: [...files.holders(file.sha256)],
        confirmed: await catalogue.isConfirmed(record),
      };
    });
    return {
      items: await Promise.all(items),
      available: [...(await provide.available())],
      transfers: [...transfers.list()],
      room: await files.room().catch(() => null),
    };
  }

  const subscriptions: Unsubscribe[] = [];
  let tidying: Timer | undefined;
  return {
    provide,
    procedures: [
      implement(listReleases, list),
      implement(downloadRelease, async ({ version, architectures }, context) => {
        await add.download(version, architectures, context);
        return { transfers: [...transfers.list()] };
      }),
      implement(importRelease, async ({ version }, context) => {
        await add.import(version, context);
        return { transfers: [...transfers.list()] };
      }),
      implement(confirmRelease, async ({ version, hashes }, context) => {
        await catalogue.confirm(version, hashes, context);
        return null;
      }),
      implement(deleteRelease, async ({ version }) => {
        await catalogue.delete(version);
        return null;
      }),
    ],
    uploads: [
      implementUpload(uploadReleaseFile, ({ version, fileName, sha256 }, content, context) =>
        add.upload({ version, fileName, sha256 }, content, context),
      ),
    ],
    service: {
      name: "K3s releases",
      async start() {
        subscriptions.push(official.serve(), removeWithRecords(catalogue, components));
        tidying = repeat(
          clock,
          () => TIDY_INTERVAL_MS,
          () => dropOldFiles({ catalogue, files, isNeeded: components.isNeeded }),
          (error) => components.logger.warn({ error }, "Old files of K3s cannot be removed"),
        );
      },
      async stop() {
        tidying?.cancel();
        for (const unsubscribe of subscriptions.splice(0)) unsubscribe();
        await transfers.stop();
      },
    },
  };
}

/**
 * Takes a file off this node's disk when the last release that it belongs to is deleted. What nobody stood behind is left
 * alone: any member could write a record with the hash of a file that is not of K3s, and delete it.
 */
function removeWithRecords(
  catalogue: ReleaseCatalogue,
  { documents, files, logger }: Pick<ReleasesComponents, "documents" | "files" | "logger">,
): Unsubscribe {
  const collection = documents.mesh.collection(releasesCollection);
  const confirmed = new Map<string, string>();
  const learn = async (record: ReleaseRecord) => {
    if (await catalogue.isConfirmed(record)) confirmed.set(releaseKey(record), record.sha256);
  };
  const learnAll = (records: readonly ReleaseRecord[]) => {
    for (const record of records) {
      learn(record).catch((error: unknown) => logger.warn({ error }, "A release cannot be judged"));
    }
  };
  learnAll(collection.all());
  return collection.observe((changes) => {
    for (const { id, value } of changes) {
      const before = confirmed.get(id);
      if (value !== undefined) learnAll([value]);
      if (value?.sha256 === before || before === undefined) continue;
      confirmed.delete(id);
      if (collection.all().some(({ sha256 }) => sha256 === before)) continue;
      files.remove(before).catch((error: unknown) => {
        logger.warn({ error, sha256: before }, "A file of a deleted release cannot be removed");
      });
    }
  });
}
